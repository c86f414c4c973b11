package io.quorate.agent.postgres.repair;

/**
 * Something that the cluster relies on and that is not so.
 *
 * @param what for people: what was missing, or changed
 * @param statement makes it so again
 */
record Repair(String what, String statement) {}
