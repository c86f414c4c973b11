/**
 * Allocates ports for the tests of all modules in which a process needs its port before it listens, or listens on it
 * again: PostgreSQL, a Raft peer, or a restarted agent. A server that can choose its own port should use port 0
 * instead.
 */
@NullMarked
package io.quorate.consensus.ports;

import org.jspecify.annotations.NullMarked;
