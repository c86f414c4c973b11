/**
 * Deterministic simulation of whole clusters on one thread in simulated time. The agents run the real control loop,
 * rule tables, request handlers, lease clock and state machine on simulated clocks, networks, Raft logs, guards, disks
 * and PostgreSQL servers. A seed determines the whole run (decisions/0003).
 */
@NullMarked
package io.quorate.agent.simulation;

import org.jspecify.annotations.NullMarked;
