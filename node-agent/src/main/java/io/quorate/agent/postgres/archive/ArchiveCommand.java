package io.quorate.agent.postgres.archive;

import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The placeholders of archive_command (manual, section 26.3.1), and what its failure tells. Pure. */
final class ArchiveCommand {
    private static final Pattern PLACEHOLDER = Pattern.compile("%([pf%])");

    /** Alone: with a second program the exit code may be that one's. */
    private static final Pattern PGBACKREST =
            Pattern.compile("\\s*(\\S*/)?pgbackrest\\s([^;&|]*\\s)?archive-push\\s[^;&|]*");

    private static final Pattern QUOTED = Pattern.compile("'[^']*'");

    /** Its ArchiveDuplicateError: it has a segment of that name, with other bytes. */
    private static final int PGBACKREST_HAS_ANOTHER = 45;

    private ArchiveCommand() {}

    /**
     * Whether a failure for a file that the archive has can be told from an outage. pgBackRest takes the same file again, and has an exit code for
     * another one of that name. Of any other command nothing is known.
     */
    static boolean tellsWhatItHas(String command) {
        return PGBACKREST.matcher(QUOTED.matcher(command).replaceAll("")).matches();
    }

    static boolean saysThatItHas(String command, int exitCode) {
        return tellsWhatItHas(command) && exitCode == PGBACKREST_HAS_ANOTHER;
    }

    static String of(String command, String path, String name) {
        Map<String, String> values = Map.of("p", path, "f", name, "%", "%");
        return PLACEHOLDER
                .matcher(command)
                .replaceAll(found -> Matcher.quoteReplacement(values.getOrDefault(found.group(1), "")));
    }
}
