/** Secures the connections between agents, and between clients and agents, with TLS and role-based authorization. */
@NullMarked
package io.quorate.agent.transport;

import org.jspecify.annotations.NullMarked;
