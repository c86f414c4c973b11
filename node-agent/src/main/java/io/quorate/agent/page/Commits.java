package io.quorate.agent.page;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import java.util.Optional;
import java.util.stream.Collectors;

/** Whom commits wait for, as the log has it. Pure. */
record Commits(Tone tone, String words) {
    static Commits of(ClusterState state) {
        Durability durability = state.settings().durability();
        if (durability == Durability.ASYNC) {
            return new Commits(
                    Tone.GOOD, "Commits wait for no standby (async): a failover may lose what none had received.");
        }
        Optional<SyncReplication> established = state.established();
        if (established.isEmpty()) {
            return new Commits(Tone.BAD, "Nothing is committed: no epoch is established. " + needed(state));
        }
        SyncReplication sync = established.get();
        if (sync.isAlone()) {
            return durability == Durability.STRICT
                    ? new Commits(Tone.BAD, "Commits wait for a standby, and " + sync.holder() + " has none (strict).")
                    : new Commits(
                            Tone.WARN,
                            "Commits wait for no standby: " + sync.holder() + " is alone, and only it can be primary.");
        }
        int acknowledgements = sync.members().size() - sync.promises() + 1;
        return new Commits(
                acknowledgements < state.settings().acknowledgements() ? Tone.WARN : Tone.GOOD,
                "Commits wait for " + (sync.promises() == 1 ? "" : acknowledgements + " of ") + names(sync)
                        + ": no automatic failover loses one.");
    }

    private static String needed(ClusterState state) {
        return state.sync()
                .filter(sync -> state.lease().isEmpty())
                .map(sync -> sync.isAlone()
                        ? "A new primary needs the data of " + sync.holder() + "."
                        : "A new primary needs the promises of " + sync.promises() + " of " + names(sync)
                                + ", or that of " + sync.holder() + ".")
                .orElse("No client is admitted before.");
    }

    private static String names(SyncReplication sync) {
        return sync.members().keySet().stream().map(NodeId::name).collect(Collectors.joining(", "));
    }
}
