/** Secures the connections between agents, and between clients and agents, with TLS and role-based authorization. */
@NullMarked
package io.quorate.agent.network.transport;

import org.jspecify.annotations.NullMarked;
