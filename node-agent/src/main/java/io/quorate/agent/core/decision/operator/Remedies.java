package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.common.Hint;
import io.quorate.common.LegacyText;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Maps the most common failure messages of PostgreSQL and the agents to a hint for the operator. */
public final class Remedies {
    /**
     * A hint and the failure messages to which it applies.
     *
     * @param keywords lower-case substrings; the hint applies if the message contains any of them
     */
    private record Remedy(List<String> keywords, Hint hint) {
        Remedy(List<String> keywords, String text, String... commands) {
            this(keywords, Hint.of(text, commands));
        }

        Optional<Hint> hintFor(NodeId node, String cause) {
            return keywords.stream().anyMatch(cause.toLowerCase(Locale.ROOT)::contains)
                    ? Optional.of(hint.forNode(node.name()))
                    : Optional.empty();
        }
    }

    private static final String RETRY_NOTE = "; the agent retries automatically";

    private static final List<String> DISK_FULL = List.of(LegacyText.NO_SPACE_LEFT, "disk quota exceeded");

    private static final Remedy NO_SPACE_FOR_TWO_COPIES = new Remedy(
            DISK_FULL,
            "free up space on that disk or enlarge it" + RETRY_NOTE + ". Otherwise 'clusterctl reinit NODE"
                    + " --discard-old-data' deletes the old data first, including any rows that only this node has"
                    + " after a forced failover",
            "clusterctl reinit NODE --discard-old-data");

    private static final List<Remedy> KNOWN = List.of(
            new Remedy(DISK_FULL, "free up space on that disk" + RETRY_NOTE),
            new Remedy(
                    List.of(
                            "configuration parameter",
                            "configuration file",
                            "value for parameter",
                            "syntax error in file",
                            "valid range for parameter",
                            "insufficient parameter settings"),
                    "correct the parameter in the named file, or with 'clusterctl settings'" + RETRY_NOTE,
                    "clusterctl settings"),
            new Remedy(
                    List.of("could not access file", "could not load library"),
                    "install the missing file or library on this node, or remove it from the settings" + RETRY_NOTE),
            new Remedy(
                    List.of("permission denied for", "must be superuser", "password authentication"),
                    "restore the privilege or password of that role on the primary" + RETRY_NOTE),
            new Remedy(
                    List.of("permission denied"), "restore access for the user that PostgreSQL runs as" + RETRY_NOTE),
            new Remedy(
                    List.of("address already in use", "could not create any tcp/ip sockets"),
                    "stop the other process that listens on that address" + RETRY_NOTE),
            new Remedy(
                    List.of(LegacyText.WAL_REMOVED),
                    "the agent fetches the removed WAL from the archive, or else clones the standby"),
            new Remedy(
                    List.of("too many clients", "connection slots", "max_wal_senders", "all replication slots"),
                    "free up connections or replication slots on the primary, or raise that limit" + RETRY_NOTE),
            new Remedy(
                    List.of("could not connect to the primary", "timeout expired", "connection refused"),
                    "check the network connection from this node to the primary, and the primary's server log"
                            + RETRY_NOTE));

    private Remedies() {}

    /** Returns the advice for a standby that does not stream. After a failed rewind the agent retries or clones without the operator. */
    static Hint forStandby(NodeId node, NodeState state, Remark cause) {
        if (cause.code() == ProblemCode.ARCHIVE_CATCH_UP || cause.code() == ProblemCode.REWIND_BLOCKED) {
            return cause.code().hint(node.name());
        }
        if (cause.code() != ProblemCode.REWIND_FAILED) {
            return of(node, cause.text());
        }
        if (state == NodeState.CLONING) {
            return Hint.toWait("wait: the node could not be rewound, and is being cloned");
        }
        return known(node, cause.text()).orElseGet(() -> ProblemCode.REWIND_FAILED.hint(node.name()));
    }

    /** Returns the advice for a node whose clone does not fit next to its data, or empty for any other node. */
    static Optional<Hint> forCloneWithoutSpace(NodeStatus status) {
        return status.remarks()
                .cause()
                .filter(cause -> cause.code() == ProblemCode.CLONE_FAILED
                        && status.systemIdentifier().isPresent())
                .flatMap(cause -> NO_SPACE_FOR_TWO_COPIES.hintFor(status.node(), cause.text()));
    }

    /** Returns the advice for a failure, based on the message of PostgreSQL or of the operating system that it quotes. */
    public static Hint of(NodeId node, String cause) {
        return known(node, cause).orElseGet(() -> ProblemCode.OPERATION_FAILED.hint(node.name()));
    }

    private static Optional<Hint> known(NodeId node, String cause) {
        return KNOWN.stream()
                .flatMap(remedy -> remedy.hintFor(node, cause).stream())
                .findFirst();
    }
}
