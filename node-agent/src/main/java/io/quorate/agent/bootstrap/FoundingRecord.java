package io.quorate.agent.bootstrap;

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
 * @param word this node's random bootstrap token; a node with a new disk has a new token
 * @param foundedWith the tokens of all initial voters, including this node; empty before the bootstrap
 * @param recovery the number of the quorum recovery that created this node's Raft group; 0 for the original group
 * @param raftIncarnation the number of the node's Raft identity; see {@link #hasJoined}
 * @param foundsUntil the last day, in days since 1970, on which a start bootstraps the cluster without
 *     {@code --bootstrap}; 0 if no start does
 */
record FoundingRecord(
        String cluster,
        NodeId node,
        String word,
        SortedSet<String> foundedWith,
        int recovery,
        int raftIncarnation,
        long foundsUntil) {
    private static final int WORD_BYTES = 16;

    static final Pattern WORD = Pattern.compile("[0-9a-f]{32}");

    FoundingRecord {
        foundedWith = Collections.unmodifiableSortedSet(new TreeSet<>(foundedWith));
        if (!WORD.matcher(word).matches()
                || !foundedWith.stream().allMatch(each -> WORD.matcher(each).matches())) {
            throw new IllegalArgumentException(
                    "invalid bootstrap token " + word + " or token list " + foundedWith + ": expected 32 hexadecimal digits per token");
        }
        if (!foundedWith.isEmpty() && !foundedWith.contains(word)) {
            throw new IllegalArgumentException(
                    "the bootstrap tokens " + foundedWith + " do not include this node's token " + word);
        }
    }

    FoundingRecord(String cluster, NodeId node, String word, SortedSet<String> foundedWith) {
        this(cluster, node, word, foundedWith, 0, Member.FIRST_INCARNATION);
    }

    FoundingRecord(
            String cluster,
            NodeId node,
            String word,
            SortedSet<String> foundedWith,
            int recovery,
            int raftIncarnation) {
        this(cluster, node, word, foundedWith, recovery, raftIncarnation, 0);
    }

    FoundingRecord foundingUntil(long day) {
        return new FoundingRecord(cluster, node, word, foundedWith, recovery, raftIncarnation, day);
    }

    /** Returns true if a start today bootstraps the cluster, as if {@code --bootstrap} were given. */
    boolean foundsNow() {
        return foundedWith.isEmpty() && LocalDate.now(ZoneOffset.UTC).toEpochDay() <= foundsUntil;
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
        return hasJoined() && foundedWith.isEmpty();
    }

    static String newWord() {
        byte[] bytes = new byte[WORD_BYTES];
        new SecureRandom().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    FoundingRecord withAll(SortedSet<String> words) {
        return new FoundingRecord(cluster, node, word, words, recovery, raftIncarnation);
    }

    /**
     * Returns the record for the Raft group that the given recovery creates, in which every surviving node has the
     * first incarnation.
     */
    FoundingRecord withRecovery(int number) {
        return new FoundingRecord(cluster, node, word, foundedWith, number, Member.FIRST_INCARNATION);
    }
}
