package io.quorate.client.detach;

import io.quorate.client.output.JsonText;
import io.quorate.common.Durations;
import io.quorate.proto.v1.ClusterRelease;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberKind;
import java.util.Optional;
import java.util.stream.Collectors;

/** What {@code clusterctl detach} will do, and has done. */
public final class ReleaseText {
    private ReleaseText() {}

    /**
     * Lines ended by line feeds.
     *
     * @param directory of the holder's data; empty when it is not known
     */
    public static String plan(ClusterStatus status, ClusterRelease planned, Optional<String> directory) {
        String holder = planned.getHolder();
        String others = status.getMembersList().stream()
                .filter(member -> member.getMember().getKind() != MemberKind.MEMBER_KIND_WITNESS)
                .map(member -> member.getMember().getName())
                .filter(name -> !name.equals(holder))
                .collect(Collectors.joining(", "));
        return "This ends cluster " + status.getCluster() + ". Clients cannot write from then on.\n"
                + "1. PostgreSQL on " + holder
                + " stops. Until then 'clusterctl detach --cancel' has the cluster go on.\n"
                + "2. Its data" + in(directory)
                + " become those of an ordinary PostgreSQL. 'quorate-agent stop' there waits for that. Then start it"
                + " as you would without Quorate: it is writable.\n"
                + (others.isEmpty()
                        ? ""
                        : "3. PostgreSQL on " + others
                                + " stops, too, and its data stay read-only. Remove them when you need them no more.\n")
                + "The only way back is a new cluster, founded on these data.\n";
    }

    private static String in(Optional<String> directory) {
        return directory.map(path -> " in " + path).orElse("");
    }

    /** One line ended by a line feed. */
    public static String result(ClusterRelease release, Optional<String> directory, long elapsedMs) {
        String after = " after " + Durations.formatSeconds(elapsedMs);
        return release.getIsFinished()
                ? "released" + after + ": on " + release.getHolder()
                        + ", run 'quorate-agent stop', which waits until the data" + in(directory)
                        + " are free. Then start PostgreSQL there as you would without Quorate; the agent's log ends with a command for it\n"
                : "not released yet" + after + ": PostgreSQL on " + release.getHolder()
                        + " has not stopped; 'clusterctl status' tells more, 'clusterctl detach --cancel' has the cluster go on\n";
    }

    /** One line ended by a line feed. */
    public static String notKnown(ClusterRelease release, long elapsedMs) {
        return "not known after " + Durations.formatSeconds(elapsedMs)
                + " whether it is released: no majority of the agents answers, and they leave soon after the end. The log of the agent on "
                + release.getHolder() + " tells\n";
    }

    /** One line ended by a line feed. */
    public static String cancelled() {
        return "the cluster goes on\n";
    }

    /** One JSON object. */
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

    /** One JSON object. */
    public static String jsonOfCancel() {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("command", "release");
            fields.field("cancelled", true);
            fields.field("succeeded", true);
        }));
    }
}
