package io.quorate.agent.feature.certificates;

import io.quorate.consensus.model.ClientCertificate;
import io.quorate.consensus.model.Revocation;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Gives repeated renewals of a certificate the same successor. Otherwise, its holder could flood the Raft log, the event log
 * and the list of certificates. This class is thread-safe.
 */
final class RecentRenewals {
    /** Identifies a certificate together with all its successors. */
    private record Lineage(String name, boolean isPool, long issuedAtMs, String authority) {}

    private record Renewal(CompletableFuture<String> file, long untilMs, List<Revocation> revocations) {}

    private final Map<Lineage, Renewal> renewals = new HashMap<>();

    /**
     * Returns the pending or recent successor, or else issues one.
     *
     * @param revocations a successor is not reused after these have changed, because it may have been revoked
     */
    synchronized CompletableFuture<String> successor(
            ClientCertificate current,
            Duration lifetime,
            List<Revocation> revocations,
            Supplier<CompletableFuture<String>> issue) {
        long nowMs = System.currentTimeMillis();
        renewals.values()
                .removeIf(each -> each.untilMs() < nowMs
                        || each.file().isCompletedExceptionally()
                        || !each.revocations().equals(revocations));
        return renewals.computeIfAbsent(
                        new Lineage(current.name(), current.isPool(), current.issuedAtMs(), current.authority()),
                        lineage -> new Renewal(issue.get(), nowMs + lifetime.toMillis() / 4, revocations))
                .file();
    }
}
