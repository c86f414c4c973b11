package io.quorate.agent.postgres.repair;

/**
 * A deviation from the database state that the cluster relies on, with the SQL statement that fixes it.
 *
 * @param what a description for the operator of what was missing or changed
 * @param statement the SQL statement that restores the required state
 */
record Repair(String what, String statement) {}
