package io.quorate.agent.bootstrap;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.recovery.RecoveryFiles;
import io.quorate.agent.recovery.RecoveryOrder;
import io.quorate.consensus.ratis.LogStartException;
import io.quorate.consensus.ratis.RaftDirectory;
import java.io.IOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a node in the Raft group that a quorum recovery created. The first such start retires the Raft log of the
 * previous group. The marker names the new group only after its log has been opened, so a start that is aborted in
 * between is simply repeated.
 */
final class RecoveryStart {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveryStart.class);

    private final FoundingFiles files;
    private final FoundingRecord marker;
    private final RecoveryOrder order;

    private RecoveryStart(FoundingFiles files, FoundingRecord marker, RecoveryOrder order) {
        this.files = files;
        this.marker = marker;
        this.order = order;
    }

    /**
     * The reason why this node must not start, or the recovered group in which it starts. Both are empty for the
     * original Raft group.
     *
     * @param isLeftBehind whether the start is refused because the cluster continues without this node
     */
    record Found(Optional<String> refusal, Optional<RecoveryStart> start, boolean isLeftBehind) {
        private static Found refused(String message) {
            return new Found(Optional.of(message), Optional.empty(), false);
        }

        private static Found started(Optional<RecoveryStart> start) {
            return new Found(Optional.empty(), start, false);
        }

        private static Found leftBehind(int by) {
            return new Found(
                    Optional.of(
                            "the quorum was recovered without this node (recovery " + by + "), so the node stays fenced. If it is one of the surviving nodes, apply their recovery order with 'quorate-agent recover-quorum --order'. If it was declared lost, its data is retained, and it can be added again: run 'clusterctl member add', then 'quorate-agent join' on this machine"),
                    Optional.empty(),
                    true);
        }
    }

    /**
     * Searches for a recovery order, and retires the Raft log that the order supersedes.
     *
     * @throws IOException if the files in the state directory cannot be read
     * @throws LogStartException if the Raft log cannot be retired
     */
    static Found find(AgentConfig config, FoundingFiles files) throws IOException, LogStartException {
        RecoveryFiles recovery = new RecoveryFiles(config.directories().state());
        Optional<FoundingRecord> marker = files.readMarker();
        if (marker.isEmpty()) {
            marker = files.readWord().filter(FoundingRecord::isJoining);
        }
        Optional<RecoveryOrder> order = recovery.readOrder();
        int present = marker.map(FoundingRecord::recovery).orElse(0);
        int ordered = order.map(RecoveryOrder::number).orElse(0);
        int met = recovery.readLeftBehindBy();
        if (met > Math.max(ordered, present)) {
            return Found.leftBehind(met);
        }
        if (order.isPresent() && marker.isEmpty()) {
            return Found.refused("the state directory contains a recovery order, but this node has never been initialised: a surviving node must use its original state directory");
        }
        if (ordered < present) {
            return Found.refused("this node belongs to the Raft group of recovery " + present + ", but the file recovery-order in the state directory " + (ordered == 0 ? "is missing" : "belongs to recovery " + ordered) + ": restore the correct file");
        }
        Optional<FoundingRecord> known = marker;
        boolean isThisNodes = known.filter(record ->
                        record.node().equals(config.node()) && record.cluster().equals(config.cluster()))
                .isPresent();
        if (order.isEmpty() || !isThisNodes) {
            return Found.started(Optional.empty());
        }
        RecoveryStart start = new RecoveryStart(files, known.orElseThrow(), order.get());
        if (start.isDue()) {
            new RaftDirectory(config.directories().raft(), config.cluster(), start.order.name()).retireOthers();
        }
        return Found.started(Optional.of(start));
    }

    RecoveryOrder order() {
        return order;
    }

    /** Returns true if the marker still names the previous Raft group. */
    boolean isDue() {
        return order.number() > marker.recovery();
    }

    void logOpened() throws LogStartException {
        if (!isDue()) {
            return;
        }
        try {
            files.writeMarker(marker.withRecovery(order.number()));
        } catch (IOException e) {
            throw new LogStartException("could not record the move to the Raft group of recovery " + order.number(), e);
        }
        LOG.atWarn()
                .addKeyValue("node", marker.node())
                .addKeyValue("recovery", order.number())
                .addKeyValue("survivors", order.survivors())
                .log("this node has moved to the Raft group created by the quorum recovery");
    }
}
