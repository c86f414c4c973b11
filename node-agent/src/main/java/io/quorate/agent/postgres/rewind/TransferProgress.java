package io.quorate.agent.postgres.rewind;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Progress;
import io.quorate.agent.postgres.datadir.Problems.ProgressNote;
import io.quorate.common.SecretMask;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the {@code --progress} output of pg_rewind and pg_basebackup, and shows it in the node's status. Thread-safe. */
public final class TransferProgress implements Progress {
    private static final Pattern LINE = Pattern.compile("(?m)^ *([0-9]+)/([0-9]+) kB \\(([0-9]+%)\\).*\\R?");
    /** Matches an error with the indented lines that libpq appends. Up to version 14, pg_rewind calls it fatal. */
    private static final Pattern ERROR = Pattern.compile("(?m)^pg_[a-z]+: (?:error|fatal): (.*(?:\\n\\t.*)*)");
    /** Matches a message of the server in any language: the severity, a colon and two spaces. */
    private static final Pattern SENT_BY_SERVER = Pattern.compile("(?s).*: \\p{L}+:  (.+)");

    private static final long KB_PER_MB = 1024;

    private final Consumer<MatchResult> output;
    private volatile Optional<Long> copiedKb = Optional.empty();

    public TransferProgress(ProgressNote note) {
        this.output = line -> note.show("copied " + Long.parseLong(line.group(1)) / KB_PER_MB + " of "
                + Long.parseLong(line.group(2)) / KB_PER_MB + " MB (" + line.group(3) + ")");
    }

    /** Creates a reader that passes the copied and the total bytes to the listener instead. */
    public TransferProgress(BiConsumer<Long, Long> listener) {
        this.output = line -> listener.accept(Long.parseLong(line.group(1)) << 10, Long.parseLong(line.group(2)) << 10);
    }

    /** Parses one line of the program's output. */
    public void read(String line) {
        Matcher progress = LINE.matcher(line);
        if (progress.lookingAt()) {
            long copied = Long.parseLong(progress.group(1));
            copiedKb = Optional.of(copied);
            output.accept(progress);
        }
    }

    @Override
    public Optional<Long> measure() {
        return copiedKb;
    }

    /**
     * Describes a failed run by its last error, and names the node on which that occurred. An error of the program
     * itself comes with the preceding one, because the last may be only a consequence, such as the exit of a child.
     */
    public static String failure(String program, ProgramRun run, NodeId self, NodeId source) {
        String output =
                SecretMask.text(LINE.matcher(run.output()).replaceAll("").replace("waiting for checkpoint", ""));
        String end = program + " " + new ProgramRun(run.exitCode(), "", run.isTimedOut(), run.isReadToEnd()).summary();
        List<String> errors = ERROR.matcher(output)
                .results()
                .map(error -> error.group(1).strip())
                .toList();
        if (errors.isEmpty()) {
            String rest = output.strip();
            return rest.isEmpty() ? end : end + ": " + rest.substring(rest.lastIndexOf('\n') + 1);
        }
        String last = String.join("; ", errors.subList(Math.max(0, errors.size() - 2), errors.size()));
        Matcher sent = SENT_BY_SERVER.matcher(last);
        return end + " after an error on " + (sent.matches() ? source + ": " + sent.group(1) : self + ": " + last);
    }
}
