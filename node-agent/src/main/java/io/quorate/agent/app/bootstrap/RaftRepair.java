package io.quorate.agent.app.bootstrap;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.feature.quorumrecovery.RecoveryFiles;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrder;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.agent.os.DamagedFileException;
import io.quorate.consensus.codec.AcknowledgementCodec;
import io.quorate.consensus.codec.MemberCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.RepairVoter;
import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.ratis.LogCondition;
import io.quorate.consensus.ratis.LogMarker;
import io.quorate.consensus.ratis.LogStartException;
import io.quorate.consensus.ratis.RaftDirectory;
import io.quorate.proto.v1.JoinRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the Raft identity of a node whose Raft log is damaged, without touching its database.
 *
 * <p>The Raft marker records first that the old identity must never run again. The coordinator then assigns the next one,
 * the old log is retained, and the file {@code initialised} changes last. An interrupted repair is therefore repeated.
 */
public final class RaftRepair {
    private static final Logger LOG = LoggerFactory.getLogger(RaftRepair.class);

    private final AgentConfig config;
    private final BootstrapFiles files;
    private final BootstrapRecord record;
    private final RaftDirectory directory;

    private RaftRepair(AgentConfig config, BootstrapFiles files, BootstrapRecord record, RaftDirectory directory) {
        this.config = config;
        this.files = files;
        this.record = record;
        this.directory = directory;
    }

    /** Returns empty unless the state directory has a Raft identity of this node, and no quorum recovery is about to replace it. */
    public static Optional<RaftRepair> of(AgentConfig config) throws IOException {
        BootstrapFiles files = new BootstrapFiles(config.directories().state());
        Optional<RecoveryOrder> order = new RecoveryFiles(config.directories().state()).readOrder();
        return files.readMarker()
                .filter(record ->
                        record.node().equals(config.node()) && record.cluster().equals(config.cluster()))
                .filter(record ->
                        record.recovery() == order.map(RecoveryOrder::number).orElse(0))
                .map(record -> new RaftRepair(config, files, record, directoryOf(config, order)));
    }

    private static RaftDirectory directoryOf(AgentConfig config, Optional<RecoveryOrder> order) {
        return new RaftDirectory(
                config.directories().raft(),
                config.cluster(),
                order.map(RecoveryOrder::name).orElse(""));
    }

    /** Restores the file {@code initialised} if possible. Returns a message with the repair command if it or {@code founding} stays damaged. */
    public static Optional<String> checkRecords(AgentConfig config) throws IOException {
        BootstrapFiles files = new BootstrapFiles(config.directories().state());
        String hint =
                "Remove it and, unless this node has already run in the cluster, repeat its init or join command: rm "
                        + files.tokenFile();
        try {
            if (files.readToken().isPresent()) {
                var _ = files.readMembers();
            }
            hint = "Run 'quorate-agent repair-raft', which keeps the database, and start the agent";
            restoreRecord(config);
            var _ = files.readMarker();
            return Optional.empty();
        } catch (DamagedFileException e) {
            return Optional.of(e.getMessage() + ". " + hint);
        }
    }

    /**
     * Replaces a damaged or lost file {@code initialised} with an identity that never runs again. The coordinator refuses
     * the repair unless that identity is the current one.
     *
     * @return false if the file is intact, or if nothing shows that it has existed
     */
    public static boolean replaceRecord(AgentConfig config) throws IOException {
        BootstrapFiles files = new BootstrapFiles(config.directories().state());
        Optional<LogMarker> marker = LogMarker.read(config.directories().raftMarker());
        if (files.hasIntactMarker()
                || (Files.notExists(files.marker())
                        && (marker.isEmpty() || files.readToken().isPresent()))) {
            return false;
        }
        Optional<RecoveryOrder> order = new RecoveryFiles(config.directories().state()).readOrder();
        RaftDirectory directory = directoryOf(config, order);
        Optional<Integer> known = marker.filter(found -> found.belongsTo(directory, config.node()))
                .map(found -> found.identity().incarnation());
        int incarnation = known.orElse(Member.FIRST_INCARNATION);
        int recovery = order.map(RecoveryOrder::number).orElse(0);
        if (order.isPresent()
                && known.isEmpty()
                && Files.notExists(directory.groupDirectory())
                && directory.hasOtherGroup()) {
            // The next start applies the order, which retires the log and the identity.
            files.writeMarker(newRecord(config, recovery - 1, incarnation));
        } else {
            BootstrapRecord record = newRecord(config, recovery, incarnation);
            new RaftRepair(config, files, record, directory).begin();
            files.writeMarker(record);
        }
        return true;
    }

    private static BootstrapRecord newRecord(AgentConfig config, int recovery, int incarnation) {
        String token = BootstrapRecord.newToken();
        return new BootstrapRecord(
                config.cluster(), config.node(), token, new TreeSet<>(Set.of(token)), recovery, incarnation);
    }

    /**
     * Writes a missing or damaged file {@code initialised} again, if the Raft marker proves which identity the Raft log
     * belongs to. The bootstrap tokens are lost, which only a node that has not finished the bootstrap would need.
     */
    private static void restoreRecord(AgentConfig config) throws IOException {
        BootstrapFiles files = new BootstrapFiles(config.directories().state());
        Optional<LogMarker> marker = LogMarker.read(config.directories().raftMarker());
        if (marker.isEmpty() || files.hasIntactMarker() || files.readToken().isPresent()) {
            return;
        }
        Optional<RecoveryOrder> order = new RecoveryFiles(config.directories().state()).readOrder();
        RaftDirectory directory = directoryOf(config, order);
        int incarnation = marker.get().identity().incarnation();
        if (!directory.isLost() && marker.get().belongsTo(directory, config.node())) {
            files.writeMarker(newRecord(config, order.map(RecoveryOrder::number).orElse(0), incarnation));
            LOG.atWarn().log("file {} was missing or damaged, and was restored from the Raft marker", files.marker());
        }
    }

    public LogCondition condition() throws IOException {
        return LogMarker.read(config.directories().raftMarker())
                .filter(marker -> marker.identity().equals(identity()))
                .map(LogMarker::condition)
                .orElse(LogCondition.INTACT);
    }

    /** Returns true if this node cannot start with its current Raft identity. */
    public boolean isNeeded() throws IOException {
        return directory.isLost() || condition() != LogCondition.INTACT;
    }

    /** Gives up the Raft identity, so that the next start requests a new one. The Raft log must not be running. */
    public void begin() throws IOException {
        LogMarker.of(identity(), LogCondition.DAMAGED)
                .write(config.directories().raftMarker());
    }

    private LogMarker.Identity identity() {
        return LogMarker.Identity.of(directory, config.node(), record.raftIncarnation());
    }

    /**
     * Makes one attempt to finish a repair that has begun.
     *
     * @param acknowledged this node's record, which is reported to the cluster if the repair needs an operator
     * @throws JoinRefusal with the remedy; it is transient while the other voters have no majority
     */
    public void finish(AgentTransport transport, Optional<AcknowledgedWal> acknowledged)
            throws JoinRefusal, IOException {
        if (condition() == LogCondition.CONTRADICTED) {
            acknowledged.ifPresent(kept -> reportKept(transport, kept));
            throw new JoinRefusal("the Raft log in " + directory.path()
                    + " has committed entries that contradict the leader's, so another node"
                    + " was probably reverted. This node keeps its Raft log and its data, which may have commits that the primary lacks."
                    + " To take the leader's Raft log, " + (acknowledged.isPresent() ? "" : "copy the data directory, ")
                    + "run 'quorate-agent repair-raft', and start the agent");
        }
        int incarnation = requestIncarnation(transport);
        try {
            directory.retireDamaged(record.raftIncarnation());
            directory.initialize();
        } catch (LogStartException e) {
            throw new IOException(e.getMessage(), e);
        }
        files.writeMarker(new BootstrapRecord(
                record.cluster(), record.node(), record.token(), record.voterTokens(), record.recovery(), incarnation));
        LOG.atWarn()
                .addKeyValue("incarnation", incarnation)
                .addKeyValue("retained", directory.path().resolve(RaftDirectory.DAMAGED))
                .log("this node rejoins under a new Raft identity, and keeps its data");
    }

    private int requestIncarnation(AgentTransport transport) throws JoinRefusal {
        String problem =
                "the Raft log in " + directory.path() + " is damaged, and this node has no new Raft identity: ";
        String recover = "'quorate-agent recover-quorum --damaged " + config.node() + "'";
        List<Address> others = otherMembers();
        if (others.isEmpty()) {
            throw new JoinRefusal(problem + "it knows no other member. Run " + recover);
        }
        JoinRequest request = request().build();
        try {
            var member =
                    new JoinClient(request, others, transport::dial).request().getMember();
            // An older coordinator answers as it would answer the machine that replaces this one.
            if (member.getRepairedRaftIncarnation() != record.raftIncarnation()) {
                throw new JoinRefusal(config.node() + " has been replaced");
            }
            return member.getRaftIncarnation();
        } catch (JoinRefusal refusal) {
            String hint = refusal.isTransient()
                    ? "The other voters must form a majority of all voters. If they never will, stop all agents and run "
                            + recover + ", with --lost for the nodes that will not return"
                    : "If the other nodes have a new recovery order, apply it with 'quorate-agent recover-quorum --order'."
                            + " Otherwise, unless another machine has taken this one's place, move the Raft directory away, run 'clusterctl member replace "
                            + config.node()
                            + "' ('member add' if it was removed), and run the join command that it prints."
                            + " Without a primary and below Raft log format " + ClusterCommand.REPAIR_FORMAT
                            + ", stop all agents and run " + recover + " instead";
            throw new JoinRefusal(problem + refusal.getMessage() + ". " + hint, refusal.isTransient());
        }
    }

    private void reportKept(AgentTransport transport, AcknowledgedWal kept) {
        try {
            JoinRequest request =
                    request().setKept(AcknowledgementCodec.toProto(kept)).build();
            var _ = new JoinClient(request, otherMembers(), transport::dial).request();
        } catch (JoinRefusal refusal) {
            LOG.atWarn().log("could not report this node's commits to the cluster: {}", refusal.getMessage());
        }
    }

    private JoinRequest.Builder request() {
        RepairVoter repair = new RepairVoter(
                config.node(),
                record.recovery(),
                record.raftIncarnation(),
                config.self().raftAddress());
        return JoinRequest.newBuilder()
                .setCluster(config.cluster())
                .setNode(config.node().name())
                .setDamaged(MemberCodec.toProto(repair));
    }

    /** Includes the members in the intact part of the log, because those in the configuration may have left long ago. */
    private List<Address> otherMembers() {
        List<Member> members = new ArrayList<>();
        try {
            members.addAll(
                    directory.readIntactPart().applied().state().members().values());
        } catch (LogStartException e) {
            LOG.atDebug().setCause(e).log("could not read the members from the damaged Raft log");
        }
        members.addAll(config.members());
        return members.stream()
                .filter(member -> !member.id().equals(config.node()))
                .map(member -> Address.parse(member.apiAddress()))
                .toList();
    }
}
