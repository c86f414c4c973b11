package io.quorate.consensus.model;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Compares WAL positions using the recorded promotions. It determines which of two positions is further ahead, and
 * where one diverged from the timeline history of the other. A timeline that no recorded promotion created counts as
 * older than all recorded ones, because it existed before the cluster was created or adopted.
 */
public final class WalHistory {
    private final Map<Timeline, Promotion> byTimeline = new HashMap<>();
    private final NavigableMap<Long, Epoch> epochs = new TreeMap<>();
    private final List<Promotion> promotions;
    private final Optional<ReservedTimeline> reserved;
    private final boolean isSyncRecordLost;

    /** Creates the history of a cluster that has never had a quorum recovery. */
    public WalHistory(
            List<Promotion> promotions, Optional<ReservedTimeline> reserved, List<ReservedTimeline> unreported) {
        this(promotions, reserved, unreported, false);
    }

    /**
     * Creates the history from the recorded promotions and timeline reservations.
     *
     * @param reserved the last reserved timeline
     * @param unreported reserved timelines that may have been used by a promotion that was never reported
     * @param isSyncRecordLost see {@link ClusterState#isSyncRecordLost}
     */
    public WalHistory(
            List<Promotion> promotions,
            Optional<ReservedTimeline> reserved,
            List<ReservedTimeline> unreported,
            boolean isSyncRecordLost) {
        this.isSyncRecordLost = isSyncRecordLost;
        unreported.forEach(each -> epochs.put(each.timeline().number(), each.epoch()));
        reserved.ifPresent(last -> epochs.put(last.timeline().number(), last.epoch()));
        this.promotions = List.copyOf(promotions);
        this.reserved = reserved;
        promotions.forEach(promotion -> {
            byTimeline.put(promotion.timeline(), promotion);
            epochs.put(promotion.timeline().number(), promotion.epoch());
        });
    }

    /**
     * Returns the epoch whose lease holder wrote this timeline. A timeline that was never reserved comes from a manual
     * promotion and counts as older than all epochs. After a quorum recovery, however, the reservation of a timeline
     * below the last reserved one may have been lost. Such a timeline was reserved after the next lower known timeline,
     * so its epoch is at least the epoch of that one.
     */
    public Epoch epochOf(Timeline timeline) {
        Epoch exact = epochs.get(timeline.number());
        if (exact != null) {
            return exact;
        }
        Map.Entry<Long, Epoch> lower = epochs.floorEntry(timeline.number());
        boolean mayHaveLostReservation = isSyncRecordLost && isBeforeLastReserved(timeline);
        return lower != null && mayHaveLostReservation ? lower.getValue() : Epoch.NONE;
    }

    /**
     * Returns true if the timeline appears to come from a manual promotion: it is newer than the first recorded
     * promotion and was never reserved. A reservation that this node has not applied yet gives the same result.
     */
    public boolean isFromManualPromotion(Timeline timeline) {
        boolean isNewer =
                !promotions.isEmpty() && timeline.isAfter(promotions.get(0).timeline());
        return isNewer && epochOf(timeline).equals(Epoch.NONE);
    }

    /** Compares two positions by epoch and then by LSN. This is the order in which a new primary is chosen. */
    public int compare(WalPosition left, WalPosition right) {
        int byEpoch = epochOf(left.timeline()).compareTo(epochOf(right.timeline()));
        return byEpoch != 0 ? byEpoch : left.lsn().compareTo(right.lsn());
    }

    /**
     * Returns how many bytes of the WAL that ends at {@code end} are missing at {@code position}. The result is 0 if
     * the position belongs to a newer epoch. A position of an older epoch lacks at least one byte, and if it has
     * diverged, all WAL since the fork point. Returns empty if the fork point is not recorded.
     */
    public Optional<Long> missingBytes(WalPosition position, WalPosition end) {
        int byEpoch = epochOf(position.timeline()).compareTo(epochOf(end.timeline()));
        if (byEpoch > 0) {
            return Optional.of(0L);
        }
        if (byEpoch == 0) {
            return Optional.of(end.lsn().bytesSince(position.lsn()));
        }
        return sharedWith(end, position).map(shared -> Math.max(1, end.lsn().bytesSince(shared)));
    }

    /** Returns the timeline of the latest promotion, or empty before the first promotion. */
    public Optional<Timeline> newest() {
        return promotions.isEmpty()
                ? Optional.empty()
                : Optional.of(promotions.getLast().timeline());
    }

    /**
     * Returns how a position relates to the timeline history that ends in {@code tip}. A timeline that is newer than
     * the oldest recorded promotion and is not an ancestor of the tip has diverged: timelines are reserved through the
     * Raft log, so it belongs to an abandoned promotion of this cluster. The last reserved timeline, or a later one,
     * may belong to a promotion that this node has not applied yet.
     */
    public Relation relationTo(Timeline tip, WalPosition position) {
        if (position.timeline().equals(tip)) {
            return Relation.IN_LINE;
        }
        Optional<Lsn> fork = forkTowards(tip, position.timeline());
        if (fork.isPresent()) {
            return position.lsn().isAfter(fork.get()) ? Relation.DIVERGED : Relation.IN_LINE;
        }
        if (!byTimeline.containsKey(position.timeline()) && !isBeforeLastReserved(position.timeline())) {
            return Relation.NOT_TOLD;
        }
        boolean isOlderThanRecords =
                promotions.isEmpty() || promotions.get(0).timeline().isAfter(position.timeline());
        return isOlderThanRecords ? Relation.BEFORE_RECORDS : Relation.DIVERGED;
    }

    private boolean isBeforeLastReserved(Timeline timeline) {
        return reserved.map(last -> last.timeline().isAfter(timeline)).orElse(false);
    }

    /**
     * Returns the LSN up to which the WAL at {@code position} is also part of the timeline history that leads to
     * {@code end}. This is the position's own LSN, or the fork point if it has diverged. Returns empty if the recorded
     * promotions are not sufficient to determine the LSN.
     */
    public Optional<Lsn> sharedWith(WalPosition end, WalPosition position) {
        Timeline tip = byTimeline.containsKey(end.timeline()) ? end.timeline() : newest().orElse(position.timeline());
        return switch (relationTo(tip, position)) {
            case IN_LINE -> Optional.of(position.lsn());
            case DIVERGED -> forkTowards(tip, position.timeline());
            case NOT_TOLD, BEFORE_RECORDS -> Optional.empty();
        };
    }

    /**
     * Returns the LSN at which the timeline history of {@code tip} branched off from the given timeline, or empty if no
     * recorded promotion shows this.
     */
    private Optional<Lsn> forkTowards(Timeline tip, Timeline timeline) {
        Promotion child = byTimeline.get(tip);
        for (int steps = 0; child != null && steps <= promotions.size(); steps++) {
            if (child.parentTimeline().equals(timeline)) {
                return Optional.of(child.forkLsn());
            }
            child = byTimeline.get(child.parentTimeline());
        }
        return Optional.empty();
    }

    /** Returns the recorded promotion that created the timeline. */
    public Optional<Promotion> promotionTo(Timeline timeline) {
        return Optional.ofNullable(byTimeline.get(timeline));
    }

    /**
     * Returns the promotion with which the history of the newest timeline left the given one. A promotion that was never
     * reported is assumed to have continued the reported timeline before it. If it left the given timeline itself, the
     * next reported promotion is returned, whose fork is not earlier.
     */
    public Optional<Promotion> promotionFrom(Timeline timeline) {
        return newest().flatMap(tip -> promotionFrom(timeline, tip));
    }

    private Optional<Promotion> promotionFrom(Timeline timeline, Timeline tip) {
        Optional<Promotion> afterGap = Optional.empty();
        Timeline ancestor = tip;
        for (int i = promotions.size() - 1;
                i >= 0 && promotions.get(i).timeline().isAfter(timeline);
                i--) {
            Promotion promotion = promotions.get(i);
            if (promotion.timeline().isAfter(ancestor)) {
                continue;
            }
            Timeline parent = promotion.parentTimeline();
            if (parent.equals(timeline)) {
                return Optional.of(promotion);
            }
            if (parent.isAfter(timeline) && !byTimeline.containsKey(parent)) {
                afterGap = Optional.of(promotion);
            }
            ancestor = parent;
        }
        return afterGap;
    }

    /** Returns true if the recorded promotions show that the history of {@code tip} does not reach the position. */
    public boolean excludes(Timeline tip, WalPosition position) {
        if (!tip.isAfter(position.timeline())) {
            return !tip.equals(position.timeline());
        }
        return byTimeline.containsKey(tip)
                && promotionFrom(position.timeline(), tip)
                        .map(next -> position.lsn().isAfter(next.forkLsn()))
                        .orElse(true);
    }

    /** Returns true if the WAL that ends at {@code end} does not contain the position. */
    public boolean lacks(WalPosition end, WalPosition position) {
        return compare(end, position) < 0 || position.lsn().isAfter(end.lsn()) || excludes(end.timeline(), position);
    }

    /** The result of {@link #relationTo}. */
    public enum Relation {
        IN_LINE,
        DIVERGED,
        /** The timeline is newer than the promotions that this node has applied. */
        NOT_TOLD,
        /**
         * The timeline is older than the oldest recorded promotion and is not the parent timeline of that promotion.
         */
        BEFORE_RECORDS
    }
}
