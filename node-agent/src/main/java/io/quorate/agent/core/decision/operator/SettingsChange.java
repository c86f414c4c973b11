package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.observation.ClusterView;
import java.util.List;

/**
 * Implements rule O06, which checks whether a change of the cluster-wide parameters may proceed to validation.
 *
 * @param baseVersion the settings version on which the change is based
 */
public record SettingsChange(ClusterView view, long baseVersion) {
    private static final Conditions<SettingsChange> VERSION = Conditions.<SettingsChange>of(Condition.single(
                    "the settings have not changed since they were read",
                    change -> ClusterConditions.when(
                            change.baseVersion != change.version(),
                            "the settings were changed concurrently: the current version is " + change.version()
                                    + ", but this change is based on version " + change.baseVersion)))
            .then(Condition.checkedBy(
                    "each node",
                    "its PostgreSQL server accepts the parameters, and none of them is managed by Quorate"));

    static final List<Conditions<?>> CONDITIONS = List.of(VERSION);

    /** Returns the reasons that prevent the change, each as a sentence for the operator. */
    public List<String> refusals() {
        return VERSION.refusals(this);
    }

    private long version() {
        return view.state().postgresSettings().number();
    }
}
