package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.wal.Divergence;
import io.quorate.common.LegacyText;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A summary of the WAL that a rejoin discards, stored as a file for operators and programs. The file has lines of
 * {@code name: value}, and some names occur more than once.
 *
 * @param cause the operation, such as {@code rewind to node-b}
 * @param systemIdentifier the system identifier, as unsigned text
 * @param missingSegments the number of segments that no longer existed and could not be retained
 * @param gap the reason why the contents are incomplete; empty if they are complete
 */
record DivergenceSummary(
        String node,
        String keptAt,
        String cause,
        Removal removal,
        String systemIdentifier,
        Divergence divergence,
        long missingSegments,
        WalContents contents,
        Optional<String> gap) {
    static final String FILE = "summary.txt";

    /** The key of the line that gives the location of the WAL, if it is not next to the summary file. */
    static final String LOCATION_KEY = "place";

    private static final String COMPLETE = "whole";
    private static final String HEAD =
            "# WAL that only this node had, and that is no longer part of the cluster. Complete records run from fork to end:\n# ";
    private static final String ADVICE =
            "\n# Recover any needed changes manually. Then delete this WAL with 'clusterctl retained delete'.\n";

    /** Says what may remove a retained copy. The names are stored. */
    enum Removal {
        QUOTA,
        /** Only an operator may, because the copy may hold acknowledged commits. */
        OPERATOR;

        /** Reads the field, even from an otherwise invalid summary. Earlier versions stored only the operation. */
        static Removal in(String text) {
            boolean expires = value(text, "removed_by")
                    .map(QUOTA.name()::equals)
                    .orElseGet(() -> !text.contains(LegacyText.rewindOperation(Source.NODE.name())));
            return expires ? QUOTA : OPERATOR;
        }
    }

    /** Returns true if this summary covers all WAL that the other one describes. */
    boolean covers(DivergenceSummary other) {
        WalPosition end = divergence.end();
        WalPosition wanted = other.divergence.end();
        return systemIdentifier.equals(other.systemIdentifier)
                && divergence.fork().equals(other.divergence.fork())
                && end.timeline().equals(wanted.timeline())
                && !wanted.lsn().isAfter(end.lsn());
    }

    /** Returns true if all of the WAL was read, so that the contents are not only a minimum. */
    boolean isComplete() {
        return gap.isEmpty() && missingSegments == 0;
    }

    String text() {
        Divergence.WalRange last = divergence.ranges().getLast();
        String example = "pg_waldump " + String.join(" ", WalDump.arguments(last, Path.of(".")));
        StringBuilder text = new StringBuilder(HEAD + example + ADVICE);
        line(text, "format", 1);
        line(text, "node", node);
        line(text, "kept_at", keptAt);
        line(text, "discarded_by", cause);
        line(text, "removed_by", removal);
        line(text, "system_identifier", systemIdentifier);
        line(text, "bytes", divergence.bytes());
        line(text, "fork", position(divergence.fork()));
        line(text, "end", position(divergence.end()));
        divergence
                .ranges()
                .forEach(stretch ->
                        line(text, "stretch", stretch.timeline().number() + " " + stretch.from() + " " + stretch.to()));
        line(text, "missing_segments", missingSegments);
        line(text, "details", gap.map(why -> "incomplete: " + why).orElse(COMPLETE));
        line(text, "records", contents.records());
        line(text, "commits", contents.commits());
        line(text, "aborts", contents.aborts());
        contents.firstCommit().ifPresent(time -> line(text, "first_commit", time));
        contents.lastCommit().ifPresent(time -> line(text, "last_commit", time));
        line(text, "catalog_files", contents.catalogs());
        line(text, "more_tables", contents.moreTables());
        contents.tables().forEach(table -> line(text, "table", table.records() + " " + table.name()));
        return text.toString();
    }

    /**
     * Parses a summary file. Returns empty if the text is not a valid summary. Lines with unknown names are ignored.
     */
    static Optional<DivergenceSummary> parse(String text) {
        Map<String, List<String>> values = values(text);
        try {
            List<Divergence.WalRange> stretches = values.getOrDefault("stretch", List.of()).stream()
                    .map(DivergenceSummary::stretch)
                    .toList();
            String details = only(values, "details");
            return Optional.of(new DivergenceSummary(
                    only(values, "node"),
                    only(values, "kept_at"),
                    only(values, "discarded_by"),
                    Removal.in(text),
                    only(values, "system_identifier"),
                    new Divergence(position(only(values, "fork")), position(only(values, "end")), stretches),
                    number(values, "missing_segments"),
                    contents(values),
                    details.equals(COMPLETE)
                            ? Optional.empty()
                            : Optional.of(details.replaceFirst("^incomplete: ", ""))));
        } catch (IllegalArgumentException notOfThisForm) {
            return Optional.empty();
        }
    }

    /** Returns the value of one line, without parsing the whole summary. */
    static Optional<String> value(String text, String name) {
        return values(text).getOrDefault(name, List.of()).stream().findFirst();
    }

    private static WalContents contents(Map<String, List<String>> values) {
        List<WalContents.Touched> tables = values.getOrDefault("table", List.of()).stream()
                .map(line -> line.split(" ", 2))
                .map(parts -> new WalContents.Touched(parts[parts.length - 1], Long.parseLong(parts[0])))
                .toList();
        return new WalContents(
                number(values, "records"),
                number(values, "commits"),
                number(values, "aborts"),
                values.getOrDefault("first_commit", List.of()).stream().findFirst(),
                values.getOrDefault("last_commit", List.of()).stream().findFirst(),
                tables,
                number(values, "more_tables"),
                number(values, "catalog_files"));
    }

    private static Map<String, List<String>> values(String text) {
        Map<String, List<String>> values = new HashMap<>();
        text.lines().filter(line -> !line.startsWith("#")).forEach(line -> {
            int colon = line.indexOf(": ");
            if (colon > 0) {
                values.computeIfAbsent(line.substring(0, colon), name -> new ArrayList<>())
                        .add(line.substring(colon + 2));
            }
        });
        return values;
    }

    private static String only(Map<String, List<String>> values, String name) {
        List<String> found = values.getOrDefault(name, List.of());
        if (found.size() != 1) {
            throw new IllegalArgumentException(name + " occurs " + found.size() + " times");
        }
        return found.get(0);
    }

    private static long number(Map<String, List<String>> values, String name) {
        return Long.parseLong(only(values, name));
    }

    private static Divergence.WalRange stretch(String text) {
        String[] parts = text.split(" ", -1);
        if (parts.length != 3) {
            throw new IllegalArgumentException(text);
        }
        return new Divergence.WalRange(
                new Timeline(Long.parseLong(parts[0])), Lsn.parse(parts[1]), Lsn.parse(parts[2]));
    }

    private static String position(WalPosition position) {
        return position.timeline().number() + " " + position.lsn();
    }

    private static WalPosition position(String text) {
        String[] parts = text.split(" ", -1);
        if (parts.length != 2) {
            throw new IllegalArgumentException(text);
        }
        return new WalPosition(new Timeline(Long.parseLong(parts[0])), Lsn.parse(parts[1]));
    }

    /** Appends one line. Line breaks in the value are replaced by spaces. */
    private static void line(StringBuilder text, String name, Object value) {
        text.append(name)
                .append(": ")
                .append(String.valueOf(value).replaceAll("\\R", " "))
                .append('\n');
    }
}
