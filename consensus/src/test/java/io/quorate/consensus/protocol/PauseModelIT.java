package io.quorate.consensus.protocol;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;

/** Checks the model of a pause, and of the declaration that the host of a paused primary is off. */
@Tag("slow")
@Tag("model")
class PauseModelIT extends SlowModelChecks {
    private static final Set<String> SITUATIONS =
            Set.of("a renewal overtakes a declaration", "two servers are writable after a false declaration");

    /** The broken variants, each with the invariant that detects it. */
    private static final Map<String, String> BROKEN = Map.of(
            "paused-expires", "OneWritableUnlessMisled",
            "not-armed", "OneWritableUnlessMisled",
            "late-declaration", "OneWritableUnlessMisled");

    PauseModelIT() {
        super("Pause.tla", "pause", Map.of("Declaration.cfg", SITUATIONS), BROKEN);
    }

    @Override
    protected Set<String> options() {
        return Set.of("Eager", "Replies");
    }
}
