package io.quorate.consensus.model;

import io.quorate.consensus.protocol.SlowModelChecks;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;

/** Checks the model in which a whole node is reverted to a snapshot. */
@Tag("slow")
@Tag("model")
class RevertModelIT extends SlowModelChecks {
    /** The situations that each configuration must reach. */
    private static final Set<String> SITUATIONS = Set.of(
            "a node refuses a rewind after the Raft state has gone back",
            "a node is rewound after an ordinary failover",
            "a node gives up an abandoned commit",
            "an election waits for the acknowledged position");

    /** The broken variants, each with the invariant that detects it. */
    private static final Map<String, String> BROKEN = Map.of(
            "unconfirmed-position", "NoFalseAlarm",
            "unchecked-grant", "PrimaryHasPosition",
            "unchecked-rewind", "RecordedCommitIsKept",
            "keeper-elected", "PrimaryHasPosition",
            "record-goes-back", "RecordedCommitIsKept",
            "no-promotion-id", "RecordedCommitIsKept",
            "not-cleared", "NoFalseAlarm",
            "not-abandoned", "NoFalseAlarm",
            "all-abandoned", "RecordedCommitIsKept");

    RevertModelIT() {
        super(
                "loss/revert/Revert.tla",
                "loss/revert",
                Map.of("Witness.cfg", SITUATIONS, "Promotions.cfg", SITUATIONS, "ThreeNodes.cfg", SITUATIONS),
                BROKEN);
    }

    @Override
    protected Set<String> options() {
        return Set.of();
    }
}
