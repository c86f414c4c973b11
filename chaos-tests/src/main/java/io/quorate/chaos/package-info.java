/**
 * The chaos test framework: hosts in containers, faults, workloads, and the checkers of their histories. It never
 * depends on the agent's classes. Read the packages in this order: {@code history} (what clients observed),
 * {@code outcome} (what a response proves), {@code check} (whether the guarantees held), and {@code report} (the
 * output). A run is driven by {@code scenario}, which uses {@code lab} (the hosts), {@code workload} (the clients),
 * {@code nemesis} (the faults) and {@code day} (the actions of a DBA).
 */
@NullMarked
package io.quorate.chaos;

import org.jspecify.annotations.NullMarked;
