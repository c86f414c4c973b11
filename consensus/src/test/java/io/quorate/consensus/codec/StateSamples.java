package io.quorate.consensus.codec;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.WITNESS;
import static io.quorate.consensus.model.ClusterStates.data;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.position;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.model.ClusterStates.released;
import static io.quorate.consensus.model.ClusterStates.resuming;
import static io.quorate.consensus.model.ClusterStates.witness;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.CommandSamples;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.AccessSamples;
import io.quorate.consensus.model.ClusterRelease;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Completeness;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.FinishedSwitchover;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.PolicyLog;
import io.quorate.consensus.model.PolicyVersion;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.Schedule;
import io.quorate.consensus.model.ScheduledOperations;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.Vacancy;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Sample cluster states that together set every field. */
final class StateSamples {
    private StateSamples() {}

    static Map<String, ClusterState> all() {
        Switchover done = new Switchover(2, Switchover.Kind.FAILOVER, Optional.empty(), NODE_C, "ops");
        Switchover pending = new Switchover(3, Switchover.Kind.SWITCHOVER, Optional.of(NODE_A), NODE_B, "ops");
        ClusterState full = healthy()
                .change()
                .members(List.of(data(NODE_A), data(NODE_B), witness(WITNESS)))
                .pause(new PauseState(PauseState.Kind.RESUMING, 4, "ops"))
                .switchover(Optional.of(pending))
                .lastSwitchover(Optional.of(new FinishedSwitchover(done, true, "node-c is primary")))
                .lastSwitchoverId(3)
                .lease(Optional.of(lease()))
                .build();
        Map<String, ClusterState> samples = new LinkedHashMap<>();
        samples.put("state-empty", ClusterState.EMPTY);
        samples.put("state-founded", ClusterStates.bootstrapped());
        samples.put("state-full", full);
        samples.put(
                "state-scheduled",
                healthy()
                        .change()
                        .formatVersion(ClusterCommand.RECONFIGURATION_FORMAT)
                        .schedule(Schedule.EMPTY.with(ScheduledOperations.full()))
                        .build());
        samples.put(
                "state-access",
                healthy()
                        .change()
                        .formatVersion(ClusterCommand.RECONFIGURATION_FORMAT)
                        .access(AccessSamples.full())
                        .build());
        samples.put("state-released", released());
        samples.put("state-policy", policyPending());
        samples.put("state-quorum", quorum(healthy()));
        samples.put("state-unreported", unreported());
        samples.put("state-joined", joined());
        samples.put("state-decisions", decided());
        samples.put("state-replaced", replaced());
        samples.put("state-settings", configured());
        samples.put("state-expired", ClusterStates.expired());
        samples.put("state-vacant", vacant());
        samples.put("state-resuming", resuming());
        samples.put(
                "state-many-epochs", healthy().change().lastEpoch(EPOCH.next()).build());
        samples.put("state-format-2", healthy().change().formatVersion(2).build());
        samples.put("state-ending", detaching(false));
        samples.put("state-ended", detaching(true));
        samples.put("state-doubted", ClusterStates.suspected());
        for (StandbyCluster.Phase phase : StandbyCluster.Phase.values()) {
            samples.put("state-" + phase.name().toLowerCase(Locale.ROOT), withSource(phase));
        }
        ClusterState promoted = withSource(StandbyCluster.Phase.PROMOTED);
        samples.put(
                "state-proven",
                promoted.change()
                        .formatVersion(StandbyCluster.PROOF_FORMAT)
                        .standby(promoted.standby().map(standby -> standby.withProof(Optional.of(new Timeline(2)))))
                        .build());
        return samples;
    }

    private static ClusterState detaching(boolean isFinished) {
        return (isFinished ? released() : healthy())
                .change()
                .formatVersion(3)
                .release(Optional.of(new ClusterRelease(NODE_A, EPOCH, "ops@laptop", isFinished)))
                .build();
    }

    private static Lease lease() {
        return new Lease(
                NODE_A,
                EPOCH,
                Duration.ofMillis(6001),
                6,
                "rule C7",
                Optional.of(position("16/B374D848")),
                4096,
                released().vacancy(),
                Optional.of(incarnation(NODE_A)),
                Optional.empty(),
                false);
    }

    private static ClusterState configured() {
        return healthy()
                .change()
                .settingsVersions(List.of(CommandSamples.settings(6), CommandSamples.settings(7)))
                .build();
    }

    private static ClusterState replaced() {
        return healthy()
                .change()
                .formatVersion(3)
                .replacements(List.of(CommandSamples.replacement()))
                .systemIdentifier(Optional.of(CommandSamples.replacement().after()))
                .build();
    }

    private static ClusterState joined() {
        return healthy()
                .change()
                .members(List.of(data(NODE_A), data(NODE_B), data(NODE_C).withRaftIncarnation(3)))
                .lastRaftIncarnation(4)
                .build();
    }

    private static ClusterState decided() {
        DecisionLog decisions = new DecisionLog(70, List.of(CommandSamples.decision("an election")));
        return healthy().change().decisions(decisions).build();
    }

    private static ClusterState unreported() {
        return healthy()
                .change()
                .unreported(List.of(new ReservedTimeline(EPOCH, new Timeline(7))))
                .build();
    }

    private static ClusterState vacant() {
        return ClusterStates.vacant(new Vacancy(
                EPOCH,
                NODE_A,
                false,
                Optional.of(position("0/3000000")),
                false,
                "not renewed in time",
                Optional.empty(),
                Optional.of(new Completeness(incarnation(NODE_A), position("0/2000000")))));
    }

    private static ClusterState policyPending() {
        PolicyVersion active = new PolicyVersion(1, ClusterSettings.DEFAULT, "ops", 1000);
        PolicyVersion desired = new PolicyVersion(2, healthy().settings(), "anna", 2000);
        return healthy()
                .change()
                .formatVersion(ClusterCommand.RECONFIGURATION_FORMAT)
                .policies(new PolicyLog(List.of(active, desired), Optional.of(active), List.of(ClusterStates.EPOCH)))
                .build();
    }

    private static ClusterState withSource(StandbyCluster.Phase phase) {
        return ClusterStates.bootstrapped()
                .change()
                .formatVersion(SourceCommand.FORMAT)
                .standby(Optional.of(new StandbyCluster(
                        phase,
                        ClusterStates.SOURCE,
                        EPOCH,
                        Optional.of(ClusterStates.sourceServer(false, 2)),
                        Optional.of(position("0/3000100")))))
                .build();
    }
}
