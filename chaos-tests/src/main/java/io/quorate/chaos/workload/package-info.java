/**
 * Runs the client workload while faults are injected: the operations of {@link io.quorate.chaos.history.Operation} as
 * SQL over JDBC, as an application would. Every response is classified by
 * {@link io.quorate.chaos.outcome.OutcomeClassifier} and recorded in the history. Start with
 * {@link io.quorate.chaos.workload.Client}.
 */
@NullMarked
package io.quorate.chaos.workload;

import org.jspecify.annotations.NullMarked;
