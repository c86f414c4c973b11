package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.wal.Divergence;
import java.util.List;
import java.util.Locale;

/** Formats descriptions of discarded WAL, and sizes, for messages. */
public final class WalDescriptions {
    private static final int MAX_LISTED = 3;
    private static final String[] UNITS = {"kB", "MB", "GB", "TB"};
    private static final double STEP = 1024;

    private WalDescriptions() {}

    /**
     * Describes discarded WAL, for example: 304 bytes of WAL that only this node had (timeline 2, 0/3000148 to
     * 0/3000278): 1 transaction committed, in app.public.t.
     */
    static String of(DivergenceSummary summary) {
        Divergence divergence = summary.divergence();
        return divergence.bytes() + " bytes of WAL that only this node had (timeline "
                + divergence.fork().timeline() + ", " + divergence.fork().lsn() + " to "
                + (divergence.ranges().size() > 1
                        ? "timeline " + divergence.end().timeline() + ", "
                        : "")
                + divergence.end().lsn() + "): " + contents(summary);
    }

    private static String contents(DivergenceSummary summary) {
        WalContents contents = summary.contents();
        String known = transactions(contents.commits()) + " committed, " + contents.aborts() + " rolled back"
                + tables(contents);
        String gap =
                summary.gap().map(why -> "at least " + known + " (" + why + ")").orElse(known);
        return summary.missingSegments() == 0
                ? gap
                : gap + "; " + summary.missingSegments() + " of its segments no longer existed";
    }

    static String transactions(long count) {
        return count == 1 ? "1 transaction" : count + " transactions";
    }

    private static String tables(WalContents contents) {
        List<WalContents.Touched> tables = contents.tables();
        if (tables.isEmpty()) {
            return contents.catalogs() == 0 ? ", no table modified" : ", only system catalogs modified";
        }
        String named = String.join(
                ", ",
                tables.stream().limit(MAX_LISTED).map(WalContents.Touched::name).toList());
        long more = tables.size() - Math.min(MAX_LISTED, tables.size()) + contents.moreTables();
        return ", in " + named + (more == 0 ? "" : " and " + more + " more");
    }

    /** Formats a size in bytes, rounded to a suitable unit. */
    public static String size(long bytes) {
        if (bytes < STEP) {
            return bytes + " bytes";
        }
        double amount = bytes / STEP;
        int unit = 0;
        while (amount >= STEP && unit < UNITS.length - 1) {
            amount /= STEP;
            unit++;
        }
        return String.format(Locale.ROOT, amount < 10 ? "%.1f %s" : "%.0f %s", amount, UNITS[unit]);
    }
}
