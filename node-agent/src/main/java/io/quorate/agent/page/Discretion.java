package io.quorate.agent.page;

import io.quorate.agent.observation.BackupAlarm;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What of a text may be read by whoever has not logged in. Agents quote PostgreSQL's log, other programs, paths and the values of settings.
 * So of what a node says in free words only a beginning that is listed here is shown: a sentence that somebody adds later is withheld until it
 * is listed. Pure.
 */
final class Discretion {
    static final String CUT = " …";
    static final String WITHHELD = "says something that is not shown without a login";

    private static final String NAME = "[a-z0-9_.-]+";
    private static final Pattern RESTART =
            Pattern.compile("((?:slot )?[A-Za-z0-9_.]+) is .*, and .* after a restart.*", Pattern.DOTALL);

    private static final List<String> BEGINNINGS = List.of(
            // A backup's label and the paths of relation files consist of times and OIDs.
            Pattern.quote(BackupAlarm.BACKUP_DAMAGED.problem(""))
                    + "[0-9FDI_-]+ [a-zA-Z ]+?( in (base|global|pg_tblspc)/[\\w./, ]+)?$",
            "[a-z ]{1,30} failed(?=: )",
            "PostgreSQL (says|does not answer|gets no write onto its disk|has no free connection for clients)",
            "PostgreSQL runs, and does not say how it is",
            "PostgreSQL goes on with the settings for TLS that it has loaded",
            "why is not known: PostgreSQL's log cannot be read",
            "the log has not caught up since the agent started: no majority of the voters is in reach",
            "is being stopped",
            "its hook for the role \\w+ has failed",
            "waits no longer for the pool",
            "gave back the lease of epoch \\d+ a moment ago",
            "has its replay paused: promoting it would stop the server",
            "refuses its agent: it could not be promoted",
            "has an unfinished clone or rewind",
            "holds (the data of another cluster|the data of before an upgrade|data that the cluster has replaced|data that are not the cluster's)",
            "its guard (could not be tried|has not been tried yet|needs up to \\d+ ms to end PostgreSQL)",
            "its WAL is on timeline \\d+, which no promotion of this cluster has opened",
            "its WAL ends at [0-9A-F/]+ of timeline \\d+, where that of " + NAME + " never was",
            "it asks for more when it has replayed the WAL that it holds already",
            NAME + " would send it what follows",
            "its agent cannot talk to that of " + NAME,
            "what its agent needs for TLS cannot be written",
            "which life of the data directory this is cannot be told",
            "a (rewind|clone) at \\S+ discarded",
            "\\d+ more, older, that rejoins discarded",
            "WAL that only this node had was discarded",
            "(a data directory that was moved aside is|\\d+ data directories that were moved aside are) kept",
            "raised for this start, because the primary had as much",
            "version \\d+ of the cluster's settings is not in force here",
            "the cluster's lines for \\S+ are not in force here",
            "(put right what )?the nodes need",
            "not for all nodes",
            "slot \\w+ (was made anew in epoch \\d+|is not there yet|is in the settings no more|has to be made anew)",
            "the consumer of slot \\w+ had received WAL",
            "WAL from [0-9A-F/]+ on is in no archive, and not here any more",
            "archives what the primaries before it may not have archived",
            "takes for archived what the archive refuses",
            "could not determine whether WAL from [0-9A-F/]+ on \\(segment [0-9A-F]+\\) is in the archive",
            "the archive has a file [0-9A-F]+ that differs from this WAL segment",
            "archive_command refuses [0-9A-F]+(\\.history)? but accepts other files",
            "could not archive [0-9A-F]+(\\.history)? of a previous primary",
            "is primary of epoch \\d+",
            "made sure that the cluster's PostgreSQL is down here: the lease's deadline had passed",
            "every member knows format \\d+ of the log: the cluster uses it, and older agents cannot take part any more",
            "records what " + NAME + "'s server was configured with before Quorate for all nodes",
            "leaves the slots that " + NAME + " had before Quorate there");

    private static final Pattern KNOWN = Pattern.compile(Stream.concat(
                    BEGINNINGS.stream(),
                    Arrays.stream(BackupAlarm.values())
                            .map(alarm -> Pattern.quote(alarm.problem("").replaceFirst(": $", ""))))
            .collect(Collectors.joining("|")));

    /** After these, the rule books pass on what a node has said. */
    private static final Pattern QUOTE = Pattern.compile(
            "( failed|could not be tried|cannot take over|cannot be the first primary|lacks what a new node needs): |(waiting), because ");

    private static final Pattern DELAY = Pattern.compile("replays \\S+ late \\(recovery_min_apply_delay\\)");

    private Discretion() {}

    /** Of what a node says in free words. */
    static String ofNode(String text) {
        Optional<String> waiting = awaitingRestart(text);
        if (waiting.isPresent()) {
            return waiting.get() + " waits for a restart";
        }
        Matcher known = KNOWN.matcher(text);
        if (!known.lookingAt()) {
            return WITHHELD;
        }
        return known.end() == text.length() ? text : known.group() + CUT;
    }

    /** Of a sentence of the rule books: up to where it begins to quote a node. */
    static String ofRule(String text) {
        Matcher quote = QUOTE.matcher(text);
        return withoutDelay(quote.find() ? text.substring(0, Math.max(quote.end(1), quote.end(2))) + CUT : text);
    }

    static String withoutDelay(String text) {
        return DELAY.matcher(text).replaceAll("replays late (recovery_min_apply_delay)");
    }

    /** The name of the setting, if a node says with this that it waits for a restart. */
    static Optional<String> awaitingRestart(String text) {
        Matcher restart = RESTART.matcher(text);
        return restart.matches() ? Optional.of(restart.group(1)) : Optional.empty();
    }
}
