package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.wal.Divergence;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Summarizes the divergent WAL with pg_waldump. A failure never fails the rejoin, because the retained copies can still
 * be read later.
 */
final class WalDump {
    /**
     * The time that a rejoin waits for the summary. 230 MB of small records were read in 13s on two busy processors.
     */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private final ServerContext context;

    WalDump(ServerContext context) {
        this.context = context;
    }

    /**
     * The summary of the complete records from the fork to the end.
     *
     * @param contents the summary of what was read
     * @param gap the reason why not everything was read; empty if it was
     */
    record Description(WalContents contents, Optional<String> gap) {}

    Description describe(Divergence divergence, Path segments, RelationNames names, Deadline deadline)
            throws InterruptedException {
        WalDumpParser reading = new WalDumpParser();
        Optional<String> gap = read(divergence, segments, reading, deadline.atMost(LIMIT));
        return new Description(reading.contents(names), gap);
    }

    private Optional<String> read(Divergence divergence, Path segments, WalDumpParser reading, Deadline deadline)
            throws InterruptedException {
        if (!Files.isExecutable(context.programs().directory().resolve("pg_waldump"))) {
            return Optional.of("pg_waldump is missing in " + context.programs().directory());
        }
        for (Divergence.WalRange stretch : divergence.ranges()) {
            if (stretch.bytes() == 0) {
                continue;
            }
            try {
                ProgramRun run =
                        context.programs().run("pg_waldump", arguments(stretch, segments), deadline, reading::line);
                if (!run.isSuccess() || !run.isReadToEnd()) {
                    return Optional.of("pg_waldump, on timeline " + stretch.timeline() + ", " + lastLine(run));
                }
            } catch (OperationFailed e) {
                return Optional.of(String.valueOf(e.getMessage()));
            }
        }
        return Optional.empty();
    }

    static List<String> arguments(Divergence.WalRange stretch, Path segments) {
        return List.of(
                "--path=" + segments,
                "--timeline=" + stretch.timeline().number(),
                "--start=" + stretch.from(),
                "--end=" + stretch.to());
    }

    /** Describes the failure by pg_waldump's last line, because its error follows all records that it could read. */
    private static String lastLine(ProgramRun run) {
        String output = run.output().strip();
        String last = output.substring(output.lastIndexOf('\n') + 1);
        return run.isTimedOut() ? "timed out" : "exited with code " + run.exitCode() + ": " + last;
    }
}
