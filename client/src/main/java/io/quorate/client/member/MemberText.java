package io.quorate.client.member;

import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.client.output.TextTable;
import io.quorate.common.CloneOptions;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MemberKind;
import io.quorate.proto.v1.MemberStatus;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Formats the results of the {@code clusterctl member} subcommands. */
public final class MemberText {
    private static final String NONE = "-";

    private MemberText() {}

    /** Returns the result of adding a member, with the next steps. Each line ends with a line feed. */
    public static String added(Member member, boolean isDryRun, CloneOptions options) {
        if (isDryRun) {
            return member.getName() + " can be added; nothing was changed\n";
        }
        return member.getName() + " can now join\n"
                + "On its machine, run 'quorate-agent join" + options.arguments()
                + " --endpoints HOST:PORT' with the address of a member's agent, then start the agent.\n"
                + "If that machine has no configuration or secrets yet, run the command that 'clusterctl member invite "
                + member.getName() + options.arguments() + "' prints instead.\n";
    }

    public static String removed(String node, boolean isDryRun) {
        return isDryRun
                ? node + " can be removed; nothing was changed\n"
                : node + " is no longer a member; its data was left in place\n";
    }

    /**
     * Returns the result of changing a member, as one or more lines.
     *
     * @param missing what still prevents the node from entering maintenance
     */
    public static String set(Member member, boolean isDryRun, Optional<String> missing) {
        String name = member.getName();
        String site = "site: " + orNone(member.getSite());
        if (member.getKind() == MemberKind.MEMBER_KIND_WITNESS) {
            return name + " is a witness; " + site + (isDryRun ? "\nnothing was changed\n" : "\n");
        }
        StringBuilder lines = new StringBuilder(name)
                .append(isDryRun ? " would have" : " has")
                .append(" priority ")
                .append(member.getPriority())
                .append(member.getPriority() == 0 ? " (never promoted automatically)" : "")
                .append(
                        member.getNeverAcknowledges()
                                ? "; it is never a synchronous standby\n"
                                : "; it can be a synchronous standby\n");
        if (!member.getSite().isEmpty() || !member.getUpstream().isEmpty()) {
            lines.append(site)
                    .append("; upstream: ")
                    .append(orNone(member.getUpstream()))
                    .append('\n');
        }
        if (member.getMaintenanceAsked()) {
            lines.append(missing.map(
                            what -> "not in maintenance yet: " + what
                                    + "; do not touch its PostgreSQL server until 'clusterctl member list' shows that maintenance is on\n")
                    .orElse(
                            isDryRun
                                    ? "the node would enter maintenance\n"
                                    : "the node is in maintenance: you manage its PostgreSQL server until you run 'clusterctl member set "
                                            + name + " --maintenance off'\n"));
        }
        return lines.append(isDryRun ? "nothing was changed\n" : "").toString();
    }

    /** Returns the result of changing a member as a JSON object. */
    public static String setJson(Member member, boolean isDryRun, Optional<String> missing) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("member", member.getName());
            fields.field("priority", member.getPriority());
            fields.field("may_acknowledge", !member.getNeverAcknowledges());
            fields.field("maintenance", member.getMaintenanceAsked());
            placement(fields, member);
            fields.text("missing", missing);
            fields.field("changed", !isDryRun);
        }));
    }

    /** Returns the recorded members as a table. */
    public static String list(ClusterStatus status) {
        TextTable table = new TextTable(
                List.of(
                        "NAME",
                        "KIND",
                        "PRIORITY",
                        "SYNC",
                        "MAINTENANCE",
                        "RAFT",
                        "API",
                        "POSTGRES",
                        "SITE",
                        "UPSTREAM"),
                Set.of("PRIORITY"));
        status.getMembersList()
                .forEach(seen -> table.add(Stream.of(
                                seen.getMember().getName(),
                                seen.getMember().getNonVoting() ? "non-voting" : kind(seen),
                                isWitness(seen)
                                        ? NONE
                                        : String.valueOf(seen.getMember().getPriority()),
                                isWitness(seen) ? NONE : seen.getMember().getNeverAcknowledges() ? "never" : "yes",
                                isWitness(seen) ? NONE : maintenance(seen),
                                seen.getMember().getRaftAddress(),
                                seen.getMember().getApiAddress(),
                                isWitness(seen) ? NONE : seen.getMember().getPostgresAddress(),
                                orNone(seen.getMember().getSite()),
                                orNone(seen.getMember().getUpstream()))
                        .map(TextTable.Cell::new)
                        .toList()));
        return table.render();
    }

    /** Returns the recorded members as a JSON array. */
    public static String listJson(ClusterStatus status) {
        return JsonText.of(json -> json.array(elements -> {
            for (MemberStatus seen : status.getMembersList()) {
                elements.object(fields -> listed(fields, seen));
            }
        }));
    }

    private static void listed(JsonText fields, MemberStatus seen) throws IOException {
        Member member = seen.getMember();
        fields.field("name", member.getName());
        fields.field("kind", kind(seen));
        fields.field("priority", member.getPriority());
        fields.field("may_acknowledge", !isWitness(seen) && !member.getNeverAcknowledges());
        fields.field("maintenance", maintenance(seen));
        fields.field("raft", member.getRaftAddress());
        fields.field("api", member.getApiAddress());
        fields.field("postgres", member.getPostgresAddress());
        placement(fields, member);
    }

    private static void placement(JsonText fields, Member member) throws IOException {
        fields.field("site", DisplayNames.orNull(member.getSite()));
        fields.field("upstream", DisplayNames.orNull(member.getUpstream()));
        fields.field("voter", !member.getNonVoting());
    }

    private static String orNone(String name) {
        return name.isEmpty() ? NONE : name;
    }

    private static boolean isWitness(MemberStatus seen) {
        return seen.getMember().getKind() == MemberKind.MEMBER_KIND_WITNESS;
    }

    private static String kind(MemberStatus seen) {
        return isWitness(seen) ? "witness" : "data";
    }

    private static String maintenance(MemberStatus seen) {
        if (seen.getInMaintenance()) {
            return "on";
        }
        return seen.getMember().getMaintenanceAsked() ? "asked" : "off";
    }

    /** Returns the result of adding or replacing a member as a JSON object. */
    public static String json(Member member, boolean isDryRun, CloneOptions options) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("member", member.getName());
            fields.field("raft_incarnation", member.getRaftIncarnation());
            fields.field("changed", !isDryRun);
            if (!options.equals(CloneOptions.DEFAULT)) {
                fields.field("join_options", options.arguments().strip());
            }
        }));
    }

    /**
     * Returns the result of adding a member, with its join command, as a JSON object.
     *
     * @param line the join command to run on the member's machine
     */
    public static String invitedJson(Member member, String line) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("member", member.getName());
            fields.field("raft_incarnation", member.getRaftIncarnation());
            fields.field("changed", true);
            fields.field("join", line);
        }));
    }

    /** Returns a member's join command as a JSON object. */
    public static String invitedJson(String node, String line) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("member", node);
            fields.field("join", line);
        }));
    }

    /** Returns the result of removing a member as a JSON object. */
    public static String removedJson(String node, boolean isDryRun) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("member", node);
            fields.field("changed", !isDryRun);
        }));
    }
}
