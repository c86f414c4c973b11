package io.quorate.common.status;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Durability;
import io.quorate.proto.v1.SyncMember;
import io.quorate.proto.v1.SyncReplication;
import java.util.stream.Collectors;

/**
 * Describes which standbys a commit currently waits for, according to the Raft log.
 *
 * @param mode the configured durability, such as {@code quorum}
 * @param description a clause that starts in lower case and has no final period
 */
public record DurabilitySummary(Level level, String mode, String description) {
    /** Compares the current protection with the configured one. The web page's JSON contains these names in lower case. */
    public enum Level {
        /** Commits are protected as configured. */
        GOOD,
        /** Commits succeed, but wait for fewer standbys than configured. */
        WARN,
        /** No transaction can commit. */
        BAD,
        /** This version does not recognize the configured durability. */
        UNKNOWN
    }

    public static DurabilitySummary of(ClusterStatus status) {
        return switch (status.getSettings().getDurability()) {
            case DURABILITY_ASYNC ->
                new DurabilitySummary(
                        Level.GOOD, "async", "commits do not wait for a standby; a failover can lose recent commits");
            case DURABILITY_QUORUM -> synchronous(status, "quorum");
            case DURABILITY_STRICT -> synchronous(status, "strict");
            case DURABILITY_UNSPECIFIED, UNRECOGNIZED ->
                new DurabilitySummary(Level.UNKNOWN, "unknown", "the agent reported no recognized durability mode");
        };
    }

    private static DurabilitySummary synchronous(ClusterStatus status, String mode) {
        if (SourceStatus.isFollowing(status)) {
            return new DurabilitySummary(Level.GOOD, mode, "applies after the promotion of this standby cluster");
        }
        if (!WritablePrimary.isEstablished(status)) {
            return new DurabilitySummary(Level.BAD, mode, describeWithoutPrimary(status));
        }
        SyncReplication sync = status.getSync();
        if (sync.getMembersCount() == 0) {
            String fact = sync.getHolder() + " has no synchronous standby, so ";
            return status.getSettings().getDurability() == Durability.DURABILITY_STRICT
                    ? new DurabilitySummary(Level.BAD, mode, fact + "commits wait until one connects")
                    : new DurabilitySummary(
                            Level.WARN, mode, fact + "commits do not wait and automatic failover is not possible");
        }
        int acknowledgements = WritablePrimary.acknowledgements(sync);
        if (status.getSettings().getDurability() == Durability.DURABILITY_STRICT
                && sync.getMembersCount() < status.getSettings().getAcknowledgements()) {
            return new DurabilitySummary(
                    Level.BAD,
                    mode,
                    "commits wait until " + status.getSettings().getAcknowledgements()
                            + " synchronous standbys are connected");
        }
        String count = acknowledgements == sync.getMembersCount() ? "" : acknowledgements + " of ";
        return new DurabilitySummary(
                acknowledgements < status.getSettings().getAcknowledgements() ? Level.WARN : Level.GOOD,
                mode,
                "commits wait for " + count + names(sync) + "; automatic failover loses no acknowledged write");
    }

    private static String describeWithoutPrimary(ClusterStatus status) {
        if (!status.hasSync()) {
            return "the first primary does not accept connections yet";
        }
        if (status.hasLease()) {
            return "epoch " + status.getLease().getEpoch() + " is not established yet, so "
                    + status.getLease().getHolder() + " does not accept connections";
        }
        SyncReplication sync = status.getSync();
        return sync.getMembersCount() == 0
                ? "only " + sync.getHolder() + " has all acknowledged writes and can become primary"
                : "electing a primary requires promises from " + sync.getPromises() + " of " + names(sync)
                        + ", or from " + sync.getHolder();
    }

    private static String names(SyncReplication sync) {
        return sync.getMembersList().stream().map(SyncMember::getNode).collect(Collectors.joining(", "));
    }
}
