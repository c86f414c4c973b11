package io.quorate.client.model;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberKind;
import io.quorate.proto.v1.StatusSource;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A state of the cluster that a script waits for. {@link Shortfall} tells what a status lacks to be in it.
 *
 * @param text as it was typed
 * @param subject a node's name, or an epoch; empty for the cluster as a whole
 */
public record AwaitedState(String text, Kind kind, Optional<String> subject) {
    /** What {@link #parse} accepts, for people. */
    public static final String ALLOWED =
            "healthy, primary, primary=NODE, epoch=N, streaming, streaming=NODE, running, paused or quorum";

    private static final String OF_NODE = "(?:=([a-z][a-z0-9-]{0,29}))?";

    /** The states, without their subjects. */
    public enum Kind {
        /** Clients can write, and every node does what it does in a healthy cluster. */
        HEALTHY("healthy"),
        /** Clients can write; with a node: on that one. */
        PRIMARY("primary" + OF_NODE),
        /** Clients can write in this epoch or a later one. */
        EPOCH("epoch=([1-9][0-9]{0,17})"),
        /** Every data node but the primary streams; with a node: that one does. */
        STREAMING("streaming" + OF_NODE),
        /** Automatic actions are on. */
        RUNNING("running"),
        PAUSED("paused"),
        /** A majority of the voters answers. */
        QUORUM("quorum");

        private final Pattern pattern;

        Kind(String pattern) {
            this.pattern = Pattern.compile(pattern);
        }
    }

    /** @throws IllegalArgumentException if the text is not one of {@link #ALLOWED} */
    public static AwaitedState parse(String text) {
        for (Kind kind : Kind.values()) {
            Matcher matcher = kind.pattern.matcher(text);
            if (matcher.matches()) {
                return new AwaitedState(
                        text,
                        kind,
                        matcher.groupCount() == 0 ? Optional.empty() : Optional.ofNullable(matcher.group(1)));
            }
        }
        throw new IllegalArgumentException("'" + text + "', expected " + ALLOWED);
    }

    /** Why this cluster can never be in that state; empty when it can, or when no majority has told its members. */
    public Optional<String> mistake(ClusterStatus status) {
        boolean namesNode = subject.isPresent() && kind != Kind.EPOCH;
        if (!namesNode || status.getSource() != StatusSource.STATUS_SOURCE_QUORUM) {
            return Optional.empty();
        }
        List<String> nodes = status.getMembersList().stream()
                .filter(member -> member.getMember().getKind() == MemberKind.MEMBER_KIND_DATA)
                .map(member -> member.getMember().getName())
                .toList();
        return nodes.contains(subject.get())
                ? Optional.empty()
                : Optional.of("'" + text + "' names no node with a PostgreSQL of cluster " + status.getCluster()
                        + ", expected one of " + String.join(", ", nodes));
    }
}
