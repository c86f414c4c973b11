/**
 * The chaos test framework: hosts in containers, faults, workloads, and the checkers of their histories. It never
 * depends on the agent's classes. Read the packages in this order: {@code history} (what clients observed),
 * {@code outcome} (what a response proves), {@code check} (whether the guarantees held), and {@code report} (the
 * output).
 */
@NullMarked
package io.quorate.chaos;

import org.jspecify.annotations.NullMarked;
