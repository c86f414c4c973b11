package io.quorate.agent.config;

/**
 * Defines whether and how {@code quorate-agent join} copies a setting to a new node. Every setting has a scope, so that
 * no setting can be added without this decision.
 */
enum Scope {
    /** The value describes one node or its host, and is never copied. */
    NODE,
    /** The value is the same on every node, and is copied unchanged. */
    SHARED,
    /** The value is a listen address, which is adapted to the new node's host. */
    LISTENER,
    /** The value is the path of a file or directory that the operator provides on every host. */
    FILE,
    /** The value is the path of a program that the agent runs, or of a directory with such programs. */
    PROGRAM
}
