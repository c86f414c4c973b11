/**
 * Runs complete scenarios: a plan of faults, clients that keep working meanwhile, and verdicts on the responses that
 * they received. Start reading at {@link io.quorate.chaos.scenario.ScenarioRun}.
 */
@NullMarked
package io.quorate.chaos.scenario;

import org.jspecify.annotations.NullMarked;
