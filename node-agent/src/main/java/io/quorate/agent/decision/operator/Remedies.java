package io.quorate.agent.decision.operator;

import io.quorate.agent.observation.BackupAlarm;
import io.quorate.agent.observation.NodeState;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** What to do about the reasons that PostgreSQL and the agents give most. Pure. */
public final class Remedies {
    /** @param signs one of them in the reason, in small letters, is enough */
    private record Remedy(List<String> signs, String text) {}

    private static final String AGAIN = "; its agent tries again by itself";

    private static final String PAST_CLONE = "cloning failed: ";
    private static final String PAST_REWIND = "rewinding failed: ";

    private static final List<Remedy> KNOWN = List.of(
            new Remedy(List.of("no space left", "disk quota exceeded"), "make room on that disk" + AGAIN),
            new Remedy(
                    List.of(
                            "configuration parameter",
                            "configuration file",
                            "value for parameter",
                            "syntax error in file",
                            "valid range for parameter",
                            "insufficient parameter settings"),
                    "correct it in the file that is named, or with 'clusterctl settings'" + AGAIN),
            new Remedy(
                    List.of("could not access file", "could not load library"),
                    "install on this node what is missing, or take it out of the settings" + AGAIN),
            new Remedy(
                    List.of("permission denied for", "must be superuser", "password authentication"),
                    "give that role its right, or its password, back on the primary" + AGAIN),
            new Remedy(List.of("permission denied"), "give it back to the user that PostgreSQL runs as" + AGAIN),
            new Remedy(
                    List.of("address already in use", "could not create any tcp/ip sockets"),
                    "end whatever else listens there" + AGAIN),
            new Remedy(
                    List.of("has already been removed"),
                    "the WAL that it lacks is gone: if it stays so, 'clusterctl reinit %s' clones it anew"),
            new Remedy(
                    List.of("too many clients", "connection slots", "max_wal_senders", "all replication slots"),
                    "end what uses them up on the primary, or raise that setting" + AGAIN),
            new Remedy(
                    List.of("could not connect to the primary", "timeout expired", "connection refused"),
                    "look at the way from here to the primary, and at the log of the primary's PostgreSQL" + AGAIN));

    private Remedies() {}

    /** The data of before are in use again, and nobody but an operator gives them up. */
    static boolean isPastClone(String text) {
        return text.startsWith(PAST_CLONE);
    }

    /** Of what an agent tells and nothing is tried again for. */
    static String ofProblem(String text) {
        if (isPastClone(text)) {
            return "its data of before are in use; if they are still to be replaced: mend that, then 'clusterctl reinit'";
        }
        if (text.contains(" settings for TLS")) {
            return "put the file or the setting right: PostgreSQL has it within seconds";
        }
        return text.contains(" after a restart")
                ? "'clusterctl restart --pending' brings it into force"
                : BackupAlarm.remedyFor(text).orElse("the log of its agent says more");
    }

    /** Returns the advice for a standby that does not stream. After a failed rewind the agent retries or clones without the operator. */
    static String ofStandby(NodeId node, NodeState state, String cause) {
        if (!cause.startsWith(PAST_REWIND)) {
            return of(node, cause);
        }
        if (state == NodeState.CLONING) {
            return "wait: the node could not be rewound, and is being cloned from the primary";
        }
        return known(node, cause)
                .orElse(
                        "wait: the agent retries the rewind, and clones the node if it keeps failing; 'clusterctl reinit "
                                + node + "' starts a clone now");
    }

    public static String of(NodeId node, String cause) {
        return known(node, cause)
                .orElse("mend that" + AGAIN + ". The logs of its agent and of its PostgreSQL say more");
    }

    private static Optional<String> known(NodeId node, String cause) {
        String small = cause.toLowerCase(Locale.ROOT);
        return KNOWN.stream()
                .filter(remedy -> remedy.signs().stream().anyMatch(small::contains))
                .map(remedy -> remedy.text().replace("%s", node.name()))
                .findFirst();
    }
}
