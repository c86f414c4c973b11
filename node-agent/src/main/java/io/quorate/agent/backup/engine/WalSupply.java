package io.quorate.agent.backup.engine;

import io.quorate.agent.backup.model.BackupPlan;
import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How a server on restored data gets its WAL: by {@code fetch-wal.sh}, which also notes how far it came. PostgreSQL itself takes an archive that
 * fails for one that has ended.
 *
 * @param last the segment with which the recovery ends, unless its target comes before
 * @param own the {@code pg_wal} of the stopped server that wrote this WAL: it has what the archive lacks
 * @param isBesideTablespaces of living data: replaying CREATE TABLESPACE would write into them
 */
record WalSupply(BackupPlan plan, Optional<String> last, Optional<Path> own, boolean isBesideTablespaces) {
    private static final String SCRIPT = "fetch-wal.sh";

    /** @param work for the script's notes */
    String script(Path data, Path work, Path binaries) throws IOException {
        String options = Stream.concat(
                        plan.whereabouts().stream(), Stream.of("--pg1-path=" + data, "--no-archive-async"))
                .map(WalSupply::quoted)
                .collect(Collectors.joining(" "));
        try (InputStream body = Objects.requireNonNull(WalSupply.class.getResourceAsStream(SCRIPT), SCRIPT)) {
            return variable("work", work.toString())
                    + variable("last", last.orElse(""))
                    + variable("own", own.map(Path::toString).orElse(""))
                    + variable(
                            "waldump",
                            isBesideTablespaces ? binaries.resolve("pg_waldump").toString() : "")
                    + "fetch() { " + PgBackRest.PROGRAM + " " + options + " archive-get \"$@\"; }\n"
                    + new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static String variable(String name, String value) {
        return name + "=" + quoted(value) + "\n";
    }

    /** For the shell. */
    static String quoted(String text) {
        return "'" + text.replace("'", "'\\''") + "'";
    }

    static boolean isReplayed(Path work) {
        return Files.exists(work.resolve("replayed"));
    }

    /** Why the script has ended the recovery. */
    static Optional<String> refusal(Path work) throws IOException {
        Path note = work.resolve("refusal");
        return Files.exists(note)
                ? Optional.of(RawText.readable(RawText.read(note)).strip())
                : Optional.empty();
    }
}
