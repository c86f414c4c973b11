package io.quorate.consensus.ratis;

import static io.quorate.consensus.ratis.RaftTuning.require;

import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.transport.PeerTls;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The settings that one node needs to participate in the Raft log.
 *
 * @param cluster the cluster name. The Raft group ID is derived from it, so different clusters must have different
 *     names.
 * @param recovery the ID of the quorum recovery plan that created the Raft group; empty for the group created at
 *     bootstrap
 * @param incarnation the number of this node's Raft identity, starting at 1
 * @param directory the directory for this node's Raft log and snapshots, which must not be shared
 * @param marker the file of the {@link LogMarker}, which must be outside that directory
 * @param listenHost the address on which to listen for the other voters
 * @param voters the initial voters, including this node; empty for a node that is added to a running group. Once the
 *     directory contains a group, the stored voters take precedence.
 * @param tls the TLS settings; empty for plaintext connections
 */
public record RatisSettings(
        String cluster,
        String recovery,
        NodeId self,
        int incarnation,
        Path directory,
        Path marker,
        String listenHost,
        int listenPort,
        List<RaftVoter> voters,
        RaftTuning tuning,
        Optional<PeerTls> tls) {
    private static final int MAX_PORT = 65535;

    public RatisSettings {
        voters = List.copyOf(voters);
        require(!cluster.isBlank(), "cluster", cluster, "a nonempty name");
        require(incarnation >= 1, "Raft incarnation", incarnation, "at least 1");
        require(!listenHost.isBlank(), "Raft listen host", listenHost, "a host name or an IP address");
        require(
                listenPort >= 1 && listenPort <= MAX_PORT,
                "Raft listen port",
                listenPort,
                "an integer from 1 to " + MAX_PORT);
        requireVoters(self, incarnation, voters);
    }

    /** Returns settings with {@link RaftTuning#DEFAULT} for a cluster that has never had a quorum recovery. */
    public static RatisSettings of(
            String cluster,
            NodeId self,
            int incarnation,
            Path directory,
            String listenHost,
            int listenPort,
            List<RaftVoter> voters) {
        return new RatisSettings(
                cluster,
                "",
                self,
                incarnation,
                directory,
                directory.resolveSibling(directory.getFileName() + ".marker"),
                listenHost,
                listenPort,
                voters,
                RaftTuning.DEFAULT,
                Optional.empty());
    }

    public RatisSettings withTuning(RaftTuning newTuning) {
        return new RatisSettings(
                cluster,
                recovery,
                self,
                incarnation,
                directory,
                marker,
                listenHost,
                listenPort,
                voters,
                newTuning,
                tls);
    }

    public RatisSettings withRecovery(String newRecovery) {
        return new RatisSettings(
                cluster,
                newRecovery,
                self,
                incarnation,
                directory,
                marker,
                listenHost,
                listenPort,
                voters,
                tuning,
                tls);
    }

    public RatisSettings withMarker(Path file) {
        return new RatisSettings(
                cluster, recovery, self, incarnation, directory, file, listenHost, listenPort, voters, tuning, tls);
    }

    public RatisSettings withTls(Optional<PeerTls> newTls) {
        return new RatisSettings(
                cluster,
                recovery,
                self,
                incarnation,
                directory,
                marker,
                listenHost,
                listenPort,
                voters,
                tuning,
                newTls);
    }

    /** Returns a view of the Raft directory, for checks before and after the server starts. */
    public RaftDirectory raftDirectory() {
        return new RaftDirectory(directory, cluster, recovery);
    }

    private static void requireVoters(NodeId self, int incarnation, List<RaftVoter> voters) {
        Set<NodeId> names = new HashSet<>();
        for (RaftVoter voter : voters) {
            require(
                    names.add(voter.node()),
                    "voters",
                    voter.node() + " twice",
                    "a list that contains each node only once");
        }
        boolean includesSelf =
                voters.stream().anyMatch(voter -> voter.node().equals(self) && voter.incarnation() == incarnation);
        require(
                voters.isEmpty() || includesSelf,
                "voters",
                voters,
                "an empty list, or a list that contains " + self + " with incarnation " + incarnation);
    }
}
