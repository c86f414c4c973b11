package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.rejoin.RelationNames.RelationFile;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Counts the records in the output of pg_waldump, which prints one line per record in the same format in all
 * supported versions. This class is thread-safe.
 */
final class WalDumpParser {
    private static final String DESCRIPTION = ", desc: ";
    private static final String BLOCK = "blkref #";
    private static final Pattern TRANSACTION = Pattern.compile("(\\S+)(?: ([0-9-]+ [0-9:.]+ [A-Za-z0-9:+-]+))?");
    private static final Pattern RELATION =
            Pattern.compile(BLOCK + "[0-9]+: rel ([0-9]{1,10}/[0-9]{1,10}/[0-9]{1,10})");
    private static final int MOST_FILES = 10_000;
    private static final int MOST_TABLES = 100;

    private final Matcher transaction = TRANSACTION.matcher("");
    private final Matcher relation = RELATION.matcher("");
    private final Map<RelationFile, Long> files = new HashMap<>();
    private long filesLeftOut;
    private long records;
    private long commits;
    private long aborts;
    private Optional<String> firstCommit = Optional.empty();
    private Optional<String> lastCommit = Optional.empty();

    /**
     * Processes one line of output. Lines that are not records are ignored. The patterns are applied only where they can
     * match, because searching every line with them takes several times as long as pg_waldump itself.
     */
    synchronized void line(String line) {
        int description = line.startsWith("rmgr: ") ? line.indexOf(DESCRIPTION) : -1;
        if (description < 0) {
            return;
        }
        records++;
        if (line.startsWith("rmgr: Transaction ") && matchesAt(transaction, line, description + DESCRIPTION.length())) {
            transaction(transaction.group(1), Optional.ofNullable(transaction.group(2)));
        }
        Set<RelationFile> touched = new HashSet<>();
        for (int at = line.indexOf(BLOCK, description); at >= 0; at = line.indexOf(BLOCK, at + 1)) {
            if (matchesAt(relation, line, at)) {
                touched.add(RelationFile.parse(relation.group(1)));
            }
        }
        touched.forEach(this::count);
    }

    private static boolean matchesAt(Matcher matcher, String line, int start) {
        return matcher.reset(line).region(start, line.length()).lookingAt();
    }

    private void transaction(String kind, Optional<String> time) {
        if (kind.startsWith("COMMIT")) {
            commits++;
            firstCommit = firstCommit.or(() -> time);
            lastCommit = time.or(() -> lastCommit);
        } else if (kind.startsWith("ABORT")) {
            aborts++;
        }
    }

    private void count(RelationFile file) {
        if (files.containsKey(file) || files.size() < MOST_FILES) {
            files.merge(file, 1L, Long::sum);
        } else {
            filesLeftOut++;
        }
    }

    /** Returns the summary of the records read so far. */
    synchronized WalContents contents(RelationNames names) {
        Map<String, Long> tables = new HashMap<>();
        long catalogs = 0;
        for (Map.Entry<RelationFile, Long> entry : files.entrySet()) {
            RelationFile file = entry.getKey();
            if (names.isCatalog(file)) {
                catalogs++;
            } else {
                tables.merge(names.of(file).orElseGet(file::toString), entry.getValue(), Long::sum);
            }
        }
        List<WalContents.Touched> busiest = tables.entrySet().stream()
                .map(entry -> new WalContents.Touched(entry.getKey(), entry.getValue()))
                .sorted(Comparator.comparingLong(WalContents.Touched::records)
                        .reversed()
                        .thenComparing(WalContents.Touched::name))
                .limit(MOST_TABLES)
                .toList();
        long more = tables.size() - busiest.size() + filesLeftOut;
        return new WalContents(records, commits, aborts, firstCommit, lastCommit, busiest, more, catalogs);
    }
}
