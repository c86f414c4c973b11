package io.quorate.agent.postgres.archive;

import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Expands the placeholders of archive_command (PostgreSQL manual, section 26.3.1) and interprets its failures. This
 * class has no side effects.
 */
final class ArchiveCommand {
    private static final Pattern PLACEHOLDER = Pattern.compile("%([pf%])");

    /**
     * Matches a command that runs only pgBackRest. With a second program, the exit code might come from that program.
     */
    private static final Pattern PGBACKREST =
            Pattern.compile("\\s*(\\S*/)?pgbackrest\\s([^;&|]*\\s)?archive-push\\s[^;&|]*");

    private static final Pattern QUOTED = Pattern.compile("'[^']*'");

    /**
     * The exit code of pgBackRest's ArchiveDuplicateError: the repository has a segment with the same name and
     * different content.
     */
    private static final int PGBACKREST_DUPLICATE_ERROR = 45;

    private static final Pattern PUSH = Pattern.compile("\\barchive-push\\s+(%p|\"%p\"|'%p')");

    /** An absolute path that the shell does not expand, bare or in quotes. */
    private static final String PATH = "(/[\\w/.,:=+@%-]+|\"/[^\"$`\\\\]+\"|'/[^']+')";

    /** The example from the PostgreSQL manual, optionally with a temporary file or gzip. The first group is the path that it tests. */
    private static final Pattern REFUSING_COPY = Pattern.compile("(?:test|\\[) +! +-[ef] +" + PATH
            + "(?: +])? *&& *(?:cp|gzip) [^;&|]*%p[^;&|]*(?:&& *(?:mv|sync|chmod) [^;&|]*)*");

    /** The command from deploy/docs/backup/backup-repositories.md, which ends with cmp. The first group is the destination. */
    private static final Pattern COMPARING_COPY =
            Pattern.compile("test -f " + PATH + " \\|\\| \\{[^}]*}; cmp %p \\1(?: && sync [^;&|]*)?");

    private ArchiveCommand() {}

    /**
     * Returns the path at which the command stores a file, as a shell argument, or empty if the command has an unknown
     * form.
     */
    static Optional<String> destination(String command, String name) {
        return Stream.of(REFUSING_COPY, COMPARING_COPY)
                .map(pattern -> pattern.matcher(command.strip()))
                .filter(Matcher::matches)
                .filter(copy -> copy.pattern().equals(COMPARING_COPY) || endsUpAt(command, copy.group(1)))
                .map(copy -> copy.group(1))
                .filter(path -> path.contains("%f") && !path.contains("%p"))
                .map(path -> expand(path, "", name))
                .findFirst();
    }

    /** Returns whether the last step that writes the file writes it to this path. Otherwise a file there does not show that it is archived. */
    private static boolean endsUpAt(String command, String path) {
        String last = Stream.of(unquoted(command).split("&&", -1))
                .map(String::strip)
                .filter(step -> step.startsWith("cp ") || step.startsWith("gzip ") || step.startsWith("mv "))
                .reduce("", (earlier, later) -> later);
        String file = unquoted(path);
        boolean isCopiedIntoDirectory =
                last.startsWith("cp ") && (last + (last.endsWith("/") ? "%f" : "/%f")).endsWith(" " + file);
        return last.endsWith(" " + file) || last.endsWith(">" + file) || isCopiedIntoDirectory;
    }

    private static String unquoted(String text) {
        return text.replace("'", "").replace("\"", "");
    }

    /**
     * Returns the command that fetches a segment from pgBackRest's repository, or empty for any other archive.
     *
     * @param target the destination path, as a shell argument
     */
    static Optional<String> fetch(String command, String name, String target) {
        Matcher push = PUSH.matcher(command);
        if (!reportsDuplicates(command) || !push.find()) {
            return Optional.empty();
        }
        return Optional.of(expand(command.substring(0, push.start()), "", name) + "--no-archive-async archive-get "
                + name + " " + target + expand(command.substring(push.end()), "", name));
    }

    /**
     * Returns true if the command's exit code distinguishes a duplicate file from an outage. pgBackRest accepts an
     * identical file again, and has a dedicated exit code for a different file with the same name. Nothing is known
     * about other commands.
     */
    static boolean reportsDuplicates(String command) {
        return PGBACKREST.matcher(QUOTED.matcher(command).replaceAll("")).matches();
    }

    static boolean isDuplicateError(String command, int exitCode) {
        return reportsDuplicates(command) && exitCode == PGBACKREST_DUPLICATE_ERROR;
    }

    static String expand(String command, String path, String name) {
        Map<String, String> values = Map.of("p", path, "f", name, "%", "%");
        return PLACEHOLDER
                .matcher(command)
                .replaceAll(found -> Matcher.quoteReplacement(values.getOrDefault(found.group(1), "")));
    }
}
