package io.quorate.agent.feature.detach;

import io.quorate.agent.feature.detach.ConfigurationRestore.ClusterSettings;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.common.SecretMask;
import io.quorate.consensus.model.PostgresSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Describes what a detached server does differently from the cluster. This class has no side effects. */
final class EndedSettings {
    /** Limits a list and its lines, which pass through the socket of {@code quorate-agent stop}. */
    private static final int MOST_LINES = 30;

    private static final int MOST_CHARACTERS = 300;

    private EndedSettings() {}

    /**
     * Returns the lines for the operator.
     *
     * @param own the values with which the detached server starts
     */
    static List<String> report(ClusterSettings cluster, ParameterValues own) {
        List<String> report = new ArrayList<>();
        PostgresSettings last = cluster.last();
        list(
                "these cluster-wide parameters no longer apply; the server's own values or the defaults replace them:",
                last.parameters().entrySet().stream()
                        .filter(each -> !GeneratedConfiguration.isBackupSetting(each.getKey())
                                && !own.has(each.getKey(), each.getValue()))
                        .map(each -> describe(each.getKey(), each.getValue()))
                        .toList(),
                report);
        cluster.adopted().ifPresent(adopted -> {
            list(
                    "these parameters were reset cluster-wide after the adoption, and have their earlier values again:",
                    adopted.parameters().keySet().stream()
                            .filter(name -> !last.parameters().containsKey(name)
                                    && own.has(name, adopted.parameters().getOrDefault(name, "")))
                            .toList(),
                    report);
            list(
                    "warning: these access rules were added after the adoption, and no longer admit or reject clients:",
                    rulesOnlyIn(last, adopted),
                    report);
            list(
                    "warning: these access rules were removed after the adoption, and apply again:",
                    rulesOnlyIn(adopted, last),
                    report);
            if (!sharedRules(last, adopted).equals(sharedRules(adopted, last))) {
                report.add(
                        "warning: the access rules were reordered after the adoption, and have their earlier order again");
            }
        });
        report.add(archiving(own));
        Stream.of("synchronous_standby_names", "synchronized_standby_slots")
                .filter(name -> !own.get(name, "").isBlank())
                .forEach(name -> report.add("warning: the server's own configuration sets "
                        + ConfigText.setting(name, own.get(name, "").replaceAll("\\s+", " "))
                                .strip()
                        + ", so " + (name.endsWith("names") ? "commits" : "logical replication")
                        + " will wait for those standbys. If they no longer exist, set the parameter to '' with ALTER"
                        + " SYSTEM and reload"));
        return report;
    }

    /** Lists the cluster-wide access rules, for a server whose own rules from before the cluster are not known. */
    static List<String> endedRules(PostgresSettings last) {
        List<String> report = new ArrayList<>();
        list(
                "warning: these cluster-wide access rules no longer apply, and the server's own pg_hba.conf may accept"
                        + " clients that they rejected; review that file before you start the server:",
                rulesOnlyIn(last, PostgresSettings.NONE),
                report);
        return report;
    }

    /** Omits a value that appears to be a secret, because the agent also writes the report to its log. */
    private static String describe(String name, String value) {
        return !SecretMask.value(name, value).equals(value)
                ? name + " (its value may contain a secret)"
                : ConfigText.setting(name, value).strip();
    }

    private static List<String> sharedRules(PostgresSettings one, PostgresSettings other) {
        return one.hbaLines().stream()
                .filter(other.hbaLines()::contains)
                .distinct()
                .toList();
    }

    private static List<String> rulesOnlyIn(PostgresSettings one, PostgresSettings other) {
        return Stream.concat(
                        one.hbaLines().stream().filter(line -> !other.hbaLines().contains(line)),
                        one.identLines().stream()
                                .filter(line -> !other.identLines().contains(line))
                                .map(line -> "pg_ident.conf: " + line))
                .map(SecretMask::rule)
                .toList();
    }

    private static String archiving(ParameterValues own) {
        String ended = "warning: Quorate's WAL archiving, backups and dumps have ended; existing backups stay in the"
                + " repository. ";
        if (!own.isOn("archive_mode")) {
            return ended + "This server does not archive WAL (archive_mode is off)";
        }
        return ended
                + (own.isOn("archive_command") || own.isOn("archive_library")
                        ? "This server archives WAL as its own configuration specifies; check that the archive still exists"
                        : "This server has archive_mode on but no archive_command, so it retains all WAL");
    }

    private static void list(String title, List<String> lines, List<String> report) {
        if (lines.isEmpty()) {
            return;
        }
        report.add(title);
        lines.stream()
                .limit(MOST_LINES)
                .map(line -> line.length() > MOST_CHARACTERS ? line.substring(0, MOST_CHARACTERS) + "..." : line)
                .forEach(line -> report.add("  " + line));
        if (lines.size() > MOST_LINES) {
            report.add("  and " + (lines.size() - MOST_LINES) + " more");
        }
    }
}
