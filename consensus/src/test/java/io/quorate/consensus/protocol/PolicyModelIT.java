package io.quorate.consensus.protocol;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;

/** Checks the model with changes of the policy. */
@Tag("slow")
@Tag("model")
class PolicyModelIT extends SlowModelChecks {
    private static final String GRANT = "an epoch is granted during a change";
    private static final String REVERTED = "a pending change is reverted";
    private static final String REJECTED = "a command of an earlier policy is rejected";
    private static final String SUCCESSOR = "a later primary activates the policy";
    private static final String EAGER_OFF = "eager failover is disabled after a failover";
    private static final String EAGER_ON = "a suspected holder is replaced under a changed policy";
    private static final String LOST = "NoAcknowledgedWriteIsLost";
    private static final String COPIES = "StrictHasEnoughCopies";
    private static final String WRITABLE = "OneWritableUnlessEager";

    /** The configurations, each with the situations that it must reach. */
    private static final Map<String, Set<String>> CONFIGURATIONS = Map.of(
            "Durability.cfg", Set.of(GRANT, REVERTED, REJECTED, "an election loses a write"),
            "Acknowledgements.cfg",
                    Set.of(GRANT, REVERTED, REJECTED, "an activation arrives after the primary has stopped"),
            "Failover.cfg",
                    Set.of(
                            SUCCESSOR,
                            REJECTED,
                            "the policy changes without a lease holder",
                            "an epoch is established during a change"),
            "Lease.cfg", Set.of(GRANT, REVERTED, "a renewal takes a later deadline away"),
            "Eager.cfg", Set.of(GRANT, REVERTED, EAGER_ON, EAGER_OFF),
            "EagerLease.cfg", Set.of(GRANT, SUCCESSOR, EAGER_OFF));

    /** The broken variants, each with the invariant that detects it. */
    private static final Map<String, String> BROKEN = Map.of(
            "elected-by-desired",
            LOST,
            "not-verified",
            COPIES,
            "not-confirmed",
            LOST,
            "not-established",
            "RecordIsCurrent",
            "no-policy-number",
            COPIES,
            "admitted-first",
            COPIES,
            "no-overlap-wait",
            WRITABLE,
            "wait-by-desired",
            WRITABLE,
            "suspected-early",
            WRITABLE,
            "shortened-unbound",
            WRITABLE);

    PolicyModelIT() {
        super("Policy.tla", "policy", CONFIGURATIONS, BROKEN);
    }

    @Override
    protected Set<String> options() {
        return Set.of("Timed", "Strict", "Replies", "Eager", "UsualOnly");
    }
}
