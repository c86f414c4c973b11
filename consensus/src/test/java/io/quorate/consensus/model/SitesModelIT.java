package io.quorate.consensus.model;

import io.quorate.consensus.protocol.SlowModelChecks;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;

/**
 * Checks the model of sites and cascading replication. In the package {@code protocol}, this class would be part of the
 * checksum in {@code verdict.txt}.
 */
@Tag("slow")
@Tag("model")
class SitesModelIT extends SlowModelChecks {
    /** The configurations, each with the situations that it must reach. */
    private static final Map<String, Set<String>> CONFIGURATIONS = Map.of(
            "Sets.cfg",
            Set.of(
                    "a write is acknowledged in one site after a fallback",
                    "the guarantee returns after a fallback",
                    "a remote copy is guaranteed by a record with a local member",
                    "a local member is removed without confirmation"),
            "Election.cfg",
            Set.of(
                    "a write is acknowledged in one site after a fallback",
                    "the other site elects a primary by itself after a write"),
            "Cascade.cfg",
            Set.of(
                    "a promise stops a cascaded WAL receiver",
                    "a standby receives WAL from an upstream that has promised",
                    "an upstream sends WAL of an older epoch",
                    "a primary in the second site guarantees a remote copy"));

    /** The broken variants, each with the invariant that detects it. */
    private static final Map<String, String> BROKEN = Map.of(
            "local-before-record", "AcknowledgedWritesAreRemote",
            "remote-not-confirmed", "AcknowledgedWritesAreRemote",
            "remote-not-verified", "AcknowledgedWritesAreRemote",
            "any-remote-member", "AcknowledgedWritesAreRemote",
            "cascade-not-cut", "PromisedPositionIsFinal");

    SitesModelIT() {
        super("policy/sites/Sites.tla", "policy/sites", CONFIGURATIONS, BROKEN);
    }

    @Override
    protected Set<String> options() {
        return Set.of("Timed", "Eager", "Replies");
    }
}
