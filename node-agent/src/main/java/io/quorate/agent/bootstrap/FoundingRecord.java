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
 * What a node remembers of its founding.
 *
 * @param word this node's random word: another disk, another word
 * @param foundedWith the words of all voters, this node's among them; empty before the founding
 * @param recovery the recovery of the quorum whose Raft group this node takes part in; 0 for the group of the founding
 * @param raftIncarnation which of the node's Raft identities this is; {@link #hasJoined} tells what that means
 * @param foundsUntil the last day, since 1970, on which a start founds without {@code --bootstrap}; 0 when none does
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
                    "founding words are 32 hexadecimal digits, found " + word + " and " + foundedWith);
        }
        if (!foundedWith.isEmpty() && !foundedWith.contains(word)) {
            throw new IllegalArgumentException(
                    "the words of the founding " + foundedWith + " lack this node's own " + word);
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

    /** A start now founds the cluster, as with {@code --bootstrap}. */
    boolean foundsNow() {
        return foundedWith.isEmpty() && LocalDate.now(ZoneOffset.UTC).toEpochDay() <= foundsUntil;
    }

    /** The group was there before this node, which was taken into it; nobody else begins with a later incarnation. */
    boolean hasJoined() {
        return raftIncarnation > Member.FIRST_INCARNATION;
    }

    /** Taken in, and not started since. */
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

    /** In the group that this recovery makes every survivor has its first identity. */
    FoundingRecord withRecovery(int number) {
        return new FoundingRecord(cluster, node, word, foundedWith, number, Member.FIRST_INCARNATION);
    }
}
