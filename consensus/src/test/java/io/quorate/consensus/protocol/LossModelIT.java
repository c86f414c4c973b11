package io.quorate.consensus.protocol;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;

/** Checks the model in which one node loses flushed WAL. */
@Tag("slow")
@Tag("model")
class LossModelIT extends SlowModelChecks {
    /** The situations that each configuration must reach. */
    private static final Set<String> SITUATIONS = Set.of(
            "writes resume after the primary has lost a commit",
            "a damaged node is cloned",
            "a node is rewound after an ordinary failover",
            "a hidden loss leaves the primary without a commit");

    /** The broken variants, each with the invariant that detects it. */
    private static final Map<String, String> BROKEN = Map.ofEntries(
            Map.entry("no-own-position", "LossIsSurvived"),
            Map.entry("no-lease-position", "LossIsSurvived"),
            Map.entry("no-forks", "NoEvidenceIsMissed"),
            Map.entry("standbys-not-asked", "LossIsSurvived"),
            Map.entry("no-elected-position", "LossIsSurvived"),
            Map.entry("unchecked-promise", "LossIsSurvived"),
            Map.entry("unchecked-rejoin", "NoEvidenceIsMissed"),
            Map.entry("unchecked-promotion", "LossIsSurvived"),
            Map.entry("same-incarnation", "LossIsSurvived"),
            Map.entry("rewound-to-writer", "LastCopyIsKept"),
            Map.entry("rewound-after-promise", "LastCopyIsKept"),
            Map.entry("keeper-elected", "LastCopyIsKept"));

    LossModelIT() {
        super("Loss.tla", "loss", Map.of("Elections.cfg", SITUATIONS, "Promotions.cfg", SITUATIONS), BROKEN);
    }

    @Override
    protected Set<String> options() {
        return Set.of();
    }
}
