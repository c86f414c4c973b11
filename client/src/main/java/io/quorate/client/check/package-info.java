/**
 * Evaluates the checks of {@code clusterctl check} from the cluster status and each agent's report on its host. Only
 * {@link io.quorate.client.check.CheckCommand} has side effects. Missing information gives UNKNOWN, never OK. Each
 * check is one method in {@code ClusterChecks}, {@code StateChecks} or {@code AgentChecks}, and the default thresholds
 * are in {@link io.quorate.client.check.Check}. Start reading at {@link io.quorate.client.check.CheckRunner}.
 */
@NullMarked
package io.quorate.client.check;

import org.jspecify.annotations.NullMarked;
