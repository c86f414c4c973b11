package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Determines from the verbose output of psql or pg_amcheck whether the program found damage or could not do its work. It reads every line, because
 * {@link ProgramRun} keeps only the end. Thread-safe.
 */
final class CheckOutput implements Consumer<String> {
    /**
     * Matches the SQLSTATEs data_corrupted and index_corrupted, the errors about a missing or short file that have no SQLSTATE of their own, and the
     * findings of verify_heapam.
     */
    private static final Pattern DAMAGE = Pattern.compile("(ERROR|FATAL|PANIC): +(XX00[12]: "
            + "|58P01: could not open file \"(base|global|pg_tblspc)/"
            + "|(58P01|XX000): could not access status of transaction)"
            + "|^heap table \".*\", block \\d+");

    private static final Pattern ERROR = Pattern.compile("(ERROR|FATAL|PANIC|STATEMENT|error): ");
    private static final int MOST_LINES = 2;
    private static final int LONGEST_LINE = 300;

    private final String failure;
    private final List<String> lines = new ArrayList<>();
    private String previous = "";
    private boolean isDamaged;

    /**
     * Creates a parser for one program run.
     *
     * @param failure the start of the error message if the program fails
     */
    CheckOutput(String failure) {
        this.failure = failure;
    }

    @Override
    public synchronized void accept(String line) {
        boolean isDamage = DAMAGE.matcher(line).find();
        if (isDamage && !isDamaged) {
            isDamaged = true;
            lines.clear();
        }
        boolean continuesFinding = line.startsWith(" ") && previous.startsWith("heap table");
        if ((isDamage || continuesFinding || ERROR.matcher(line).find()) && lines.size() < MOST_LINES) {
            String relation = previous.startsWith("btree index") ? previous + " " : "";
            String text = relation + line.replaceFirst("^psql:.*?:\\d+: ", "").strip();
            lines.add(text.substring(0, Math.min(text.length(), LONGEST_LINE)));
        }
        previous = line;
    }

    /**
     * Fails unless the program succeeded.
     *
     * @throws DamagedData if the program failed and reported damage
     * @throws OperationFailed if it failed for another reason
     */
    synchronized void require(ProgramRun run) throws OperationFailed {
        if (run.isSuccess()) {
            return;
        }
        String lastLine = previous.isBlank() ? "" : ": " + previous.strip();
        String end = run.isTimedOut()
                ? "the program made no progress and was killed"
                : "exit code " + run.exitCode() + lastLine;
        String detail = failure + ": " + (lines.isEmpty() ? end : String.join(" ", lines));
        throw isDamaged
                ? new DamagedData(detail)
                : new OperationFailed("the verification could not be completed: " + detail);
    }
}
