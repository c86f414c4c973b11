package io.quorate.client.model;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberKind;
import io.quorate.proto.v1.StatusSource;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A cluster state that {@code clusterctl wait} waits for. {@link UnmetConditions} lists the conditions of the state that a
 * status does not meet.
 *
 * @param text the state as given on the command line
 * @param subject a node name or an epoch; empty for the cluster as a whole
 */
public record AwaitedState(String text, Kind kind, Optional<String> subject) {
    /** Describes the values that {@link #parse} accepts, for error messages. */
    public static final String ALLOWED =
            "healthy, primary, primary=NODE, epoch=N, streaming, streaming=NODE, running, paused, quorum or ready-to-adopt";

    private static final String OPTIONAL_NODE = "(?:=([a-z][a-z0-9-]{0,29}))?";

    /** The kinds of state, without their node or epoch argument. */
    public enum Kind {
        /** The primary accepts writes, and every node is in the state that its role has in a healthy cluster. */
        HEALTHY("healthy"),
        /** A primary accepts writes. If a node is given, it must be that node. */
        PRIMARY("primary" + OPTIONAL_NODE),
        /** A primary accepts writes in the given epoch or a later one. */
        EPOCH("epoch=([1-9][0-9]{0,17})"),
        /** Every data node except the primary is streaming. If a node is given, only that node must be. */
        STREAMING("streaming" + OPTIONAL_NODE),
        /** Automatic actions are enabled. */
        RUNNING("running"),
        PAUSED("paused"),
        /** A majority of the voters responds. */
        QUORUM("quorum"),
        /** All agents are running, and the server to adopt is the only obstacle to the first primary. */
        READY_TO_ADOPT("ready-to-adopt");

        private final Pattern pattern;

        Kind(String pattern) {
            this.pattern = Pattern.compile(pattern);
        }
    }

    /**
     * Parses a state.
     *
     * @throws IllegalArgumentException if the text is not one of {@link #ALLOWED}
     */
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

    /**
     * Returns the reason why this cluster can never reach the state. Returns empty if it can, or if no majority has
     * confirmed the member list. That list is empty while the agents create the cluster.
     */
    public Optional<String> validationError(ClusterStatus status) {
        if (kind == Kind.READY_TO_ADOPT && status.getSystemIdentifier() != 0) {
            return Optional.of("cluster " + status.getCluster()
                    + " already has its data, so there is no server to adopt: do not stop PostgreSQL");
        }
        boolean namesNode = subject.isPresent() && kind != Kind.EPOCH;
        if (!namesNode || status.getMembersCount() == 0 || status.getSource() != StatusSource.STATUS_SOURCE_QUORUM) {
            return Optional.empty();
        }
        List<String> nodes = status.getMembersList().stream()
                .filter(member -> member.getMember().getKind() == MemberKind.MEMBER_KIND_DATA)
                .map(member -> member.getMember().getName())
                .toList();
        return nodes.contains(subject.get())
                ? Optional.empty()
                : Optional.of("'" + text + "' does not name a data node of cluster " + status.getCluster()
                        + ": expected one of " + String.join(", ", nodes));
    }
}
