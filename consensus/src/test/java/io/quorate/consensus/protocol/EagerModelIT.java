package io.quorate.consensus.protocol;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;

/** Checks the model with eager failover. */
@Tag("slow")
@Tag("model")
class EagerModelIT extends SlowModelChecks {
    private static final String GRANT = "an epoch is granted while another lease runs";
    private static final String TAKEN_BACK = "a promise binds no more";
    private static final String LOST = "NoAcknowledgedWriteIsLost";

    /** The configurations, each with the situations that it must reach. */
    private static final Map<String, Set<String>> CONFIGURATIONS = Map.of(
            "Sets.cfg", Set.of(GRANT, TAKEN_BACK, "a doubted lease runs out", "a write is acknowledged alone"),
            "Lives.cfg", Set.of(GRANT, TAKEN_BACK, "a data directory is replaced", "a standby is rewound"),
            "Replies.cfg", Set.of(GRANT, "a late confirmation releases a commit after the next grant"),
            "Epochs.cfg", Set.of(GRANT, TAKEN_BACK, "a write is acknowledged in epoch 3"),
            "Time.cfg", Set.of(GRANT, TAKEN_BACK, "a renewal ends a doubt", "a renewal takes a later deadline away"));

    /** The broken variants, each with the invariant that detects it. */
    private static final Map<String, String> BROKEN = Map.of(
            "no-numbers", LOST,
            "taken-back-early", LOST,
            "judged-at-the-doubt", LOST,
            "alone-needs-none", LOST,
            "holder-promises", LOST,
            "old-holder-records", "AtMostOneAcknowledging",
            "long-lease-doubted", "OthersEndInTime");

    EagerModelIT() {
        super("Quorate.tla", "eager", CONFIGURATIONS, BROKEN);
    }

    @Override
    protected Set<String> options() {
        return Set.of("Timed", "Strict", "Replies");
    }
}
