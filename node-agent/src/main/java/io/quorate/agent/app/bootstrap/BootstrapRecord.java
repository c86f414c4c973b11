package io.quorate.agent.app.bootstrap;

import io.quorate.agent.config.AgentConfig;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.security.SecureRandom;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Collections;
import java.util.HexFormat;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * The state that a node stores about the bootstrap of its cluster.
 *
 * @param token this node's random bootstrap token; a node with a new disk has a new token
 * @param voterTokens the tokens of all initial voters, including this node; empty before the bootstrap
 * @param recovery the number of the quorum recovery that created this node's Raft group; 0 for the original group
 * @param raftIncarnation the number of the node's Raft identity; see {@link #hasJoined}
 * @param bootstrapUntil the last day, in days since 1970, on which a start bootstraps the cluster without
 *     {@code --bootstrap}; 0 if no start does
 */
record BootstrapRecord(
        String cluster,
        NodeId node,
        String token,
        SortedSet<String> voterTokens,
        int recovery,
        int raftIncarnation,
        long bootstrapUntil) {
    private static final int TOKEN_BYTES = 16;

    static final Pattern TOKEN = Pattern.compile("[0-9a-f]{32}");

    BootstrapRecord {
        voterTokens = Collections.unmodifiableSortedSet(new TreeSet<>(voterTokens));
        if (!TOKEN.matcher(token).matches()
                || !voterTokens.stream().allMatch(each -> TOKEN.matcher(each).matches())) {
            throw new IllegalArgumentException("invalid bootstrap token " + token + " or token list " + voterTokens
                    + ": expected 32 hexadecimal digits per token");
        }
        if (!voterTokens.isEmpty() && !voterTokens.contains(token)) {
            throw new IllegalArgumentException(
                    "the bootstrap tokens " + voterTokens + " do not include this node's token " + token);
        }
    }

    BootstrapRecord(String cluster, NodeId node, String token, SortedSet<String> voterTokens) {
        this(cluster, node, token, voterTokens, 0, Member.FIRST_INCARNATION);
    }

    BootstrapRecord(
            String cluster,
            NodeId node,
            String token,
            SortedSet<String> voterTokens,
            int recovery,
            int raftIncarnation) {
        this(cluster, node, token, voterTokens, recovery, raftIncarnation, 0);
    }

    BootstrapRecord withBootstrapUntil(long day) {
        return new BootstrapRecord(cluster, node, token, voterTokens, recovery, raftIncarnation, day);
    }

    /** Returns true if a start today bootstraps the cluster, as if {@code --bootstrap} were given. */
    boolean isBootstrapRequested() {
        return voterTokens.isEmpty() && LocalDate.now(ZoneOffset.UTC).toEpochDay() <= bootstrapUntil;
    }

    /**
     * Returns true if this node was added to an existing Raft group. Only such a node starts with an incarnation above
     * the first.
     */
    boolean hasJoined() {
        return raftIncarnation > Member.FIRST_INCARNATION;
    }

    /** Returns true if this node has been added to a cluster and has not started since. */
    boolean isJoining() {
        return hasJoined() && voterTokens.isEmpty();
    }

    static String newToken() {
        byte[] bytes = new byte[TOKEN_BYTES];
        new SecureRandom().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    BootstrapRecord withVoterTokens(SortedSet<String> tokens) {
        return new BootstrapRecord(cluster, node, token, tokens, recovery, raftIncarnation);
    }

    /**
     * Returns the record for the Raft group that the given recovery creates, in which every surviving node has the
     * first incarnation.
     */
    BootstrapRecord withRecovery(int number) {
        return new BootstrapRecord(cluster, node, token, voterTokens, number, Member.FIRST_INCARNATION);
    }

    void requireOwner(AgentConfig config) throws JoinRefusal {
        if (!node.equals(config.node()) || !cluster.equals(config.cluster())) {
            throw new JoinRefusal("the state directory belongs to node " + node + " of cluster " + cluster + ", not to "
                    + config.node() + " of cluster " + config.cluster());
        }
    }
}
