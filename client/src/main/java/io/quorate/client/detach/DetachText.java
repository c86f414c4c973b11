package io.quorate.client.detach;

import io.quorate.client.output.JsonText;
import io.quorate.common.Durations;
import io.quorate.common.status.InstanceHints;
import io.quorate.proto.v1.ClusterRelease;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberKind;
import java.util.Optional;
import java.util.stream.Collectors;

/** Formats the plan and the result of {@code clusterctl detach}. */
public final class DetachText {
    private DetachText() {}

    /**
     * Returns a description of what detaching will do. Each line ends with a line feed.
     *
     * @param directory the data directory of the lease holder; empty if it is unknown
     */
    public static String plan(ClusterStatus status, ClusterRelease planned, Optional<String> directory) {
        String holder = planned.getHolder();
        String others = status.getMembersList().stream()
                .filter(member -> member.getMember().getKind() != MemberKind.MEMBER_KIND_WITNESS)
                .map(member -> member.getMember().getName())
                .filter(name -> !name.equals(holder))
                .collect(Collectors.joining(", "));
        return "This detaches cluster " + status.getCluster() + " from Quorate. Clients cannot write from then on.\n"
                + "1. PostgreSQL on " + holder
                + " is stopped. Until then, you can cancel with 'clusterctl detach --cancel'.\n" + "2. Its data"
                + in(directory)
                + InstanceHints.forNode(
                        status,
                        holder,
                        " becomes an ordinary PostgreSQL data directory. Run 'quorate-agent stop' there to wait for that. It prints")
                + " the commands that start the writable server and drop the roles quorate_agent and quorate_replication.\n"
                + (others.isEmpty()
                        ? ""
                        : "3. PostgreSQL on " + others
                                + " is stopped too, and that data stays read-only. Remove it when you no longer need it.\n")
                + "Quorate's WAL archiving, backups and dumps end, and so do the cluster-wide settings. An adopted server"
                + " returns to its own configuration, including what ALTER SYSTEM had set.\n"
                + "The only way back is to create a new cluster from the detached data.\n";
    }

    private static String in(Optional<String> directory) {
        return directory.map(path -> " in " + path).orElse("");
    }

    /** Returns the result as one line that ends with a line feed. */
    public static String result(ClusterRelease release, Optional<String> directory, long elapsedMs) {
        String after = " after " + Durations.formatSeconds(elapsedMs);
        return release.getIsFinished()
                ? "detached" + after + ": on " + release.getHolder()
                        + ", run 'quorate-agent stop', which waits until the data" + in(directory)
                        + " is ready, and prints the commands that start PostgreSQL and drop Quorate's roles\n"
                : "not detached yet" + after + ": PostgreSQL on " + release.getHolder()
                        + " has not stopped; run 'clusterctl status' for details, or 'clusterctl detach --cancel' to keep the cluster running\n";
    }

    /** Returns the message for an unknown outcome as one line that ends with a line feed. */
    public static String unknownOutcome(ClusterRelease release, long elapsedMs) {
        return "could not determine after " + Durations.formatSeconds(elapsedMs)
                + " whether the cluster was detached: no majority of the agents responds, and the agents exit soon after a detach. Check the agent log on "
                + release.getHolder() + "\n";
    }

    /** Returns the result of a cancellation as one line that ends with a line feed. */
    public static String cancelled() {
        return "the detach was cancelled; the cluster keeps running\n";
    }

    /** Returns the result as a JSON object. */
    public static String json(ClusterRelease release, Optional<String> directory, boolean isDryRun, long elapsedMs) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("command", "release");
            fields.field("node", release.getHolder());
            fields.text("data_directory", directory);
            fields.field("dry_run", isDryRun);
            fields.field("succeeded", isDryRun || release.getIsFinished());
            fields.field("elapsed_ms", elapsedMs);
        }));
    }

    /** Returns the result of a cancellation as a JSON object. */
    public static String cancelledJson() {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("command", "release");
            fields.field("cancelled", true);
            fields.field("succeeded", true);
        }));
    }
}
