package io.quorate.client.recovery;

import io.quorate.client.RecoveryPlan;
import io.quorate.client.output.JsonText;
import io.quorate.common.Durations;
import io.quorate.common.status.SourceStatus;
import io.quorate.proto.v1.ClusterStatus;
import java.util.List;
import java.util.Optional;

/** Formats the plan and the result of {@code clusterctl recover-quorum}. */
public final class RecoveryText {
    private final RecoveryPlan plan;

    public RecoveryText(RecoveryPlan plan) {
        this.plan = plan;
    }

    /** Returns the plan and the instructions for confirming it. Each line ends with a line feed. */
    public String proposal() {
        return String.join("\n", plan.best().getPlanList())
                + "\nNothing was changed. To proceed, repeat the command with --confirm " + plan.cluster() + "\n";
    }

    /**
     * Returns instructions for completing a recovery in which not every survivor has accepted the order. The lines have
     * no line feeds.
     */
    public List<String> incompleteInstructions(List<String> accepted, List<String> others) {
        String missing = String.join(", ", others);
        return List.of(
                "All survivors need the same recovery order, and " + String.join(", ", accepted)
                        + " will have left the old Raft group. For " + missing + ":",
                "  - if its agent is running, run this command again;",
                "  - if its agent has exited with code 5, it was left behind: copy the file recovery-order from the state",
                "    directory of " + accepted.get(0) + " to its host, run quorate-agent recover-quorum --order FILE"
                        + " --confirm " + plan.cluster() + " there,",
                "    and start the agent.");
    }

    /**
     * Returns the result as one line that ends with a line feed.
     *
     * @param recovered the first confirmed status that shows a primary; empty if there was none before the timeout
     */
    public String result(Optional<ClusterStatus> recovered, long elapsedMs) {
        return recovered
                        .map(status -> "recover-quorum done after " + Durations.formatSeconds(elapsedMs) + ": "
                                + (SourceStatus.isFollowing(status)
                                        ? "the standby cluster has a quorum"
                                        : status.getPrimary() + " is primary")
                                + ", epoch " + status.getEpoch())
                        .orElseGet(() -> "recover-quorum: every survivor has accepted the order for recovery "
                                + plan.best().getRecovery() + ", but there is no primary after "
                                + Durations.formatSeconds(elapsedMs))
                + "\n";
    }

    /**
     * Returns the plan and its result as a JSON object.
     *
     * @param isAccepted true if every survivor has accepted the recovery order
     */
    public String json(boolean isAccepted, Optional<ClusterStatus> recovered, Optional<Long> elapsedMs) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("command", "recover-quorum");
            fields.field("cluster", plan.cluster());
            fields.field("recovery", plan.best().getRecovery());
            fields.texts("lost", plan.lost());
            fields.texts("survivors", plan.survivors().keySet());
            fields.field("log_term", plan.best().getLogTerm());
            fields.field("log_index", plan.best().getLogIndex());
            fields.texts("plan", plan.best().getPlanList());
            fields.field("taken", isAccepted);
            fields.text("primary", recovered.map(ClusterStatus::getPrimary).filter(name -> !name.isEmpty()));
            fields.number("epoch", recovered.map(ClusterStatus::getEpoch));
            fields.number("elapsed_ms", elapsedMs);
        }));
    }
}
