package io.quorate.agent.feature.backup.engine;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses pgBackRest's output, and reports the progress of a backup or a restore in steps, with an estimate of the
 * remaining time.
 */
final class CopyProgress implements Consumer<String> {
    private static final Pattern PROGRESS = Pattern.compile("[(, ]([0-9]{1,3})(?:\\.[0-9]+)?%\\)");
    private static final int ALL = 100;
    private static final int STEP = 10;
    /** The minimum time between two reports, so that a small database produces none. */
    private static final Duration QUIET = Duration.ofSeconds(3);

    private final Consumer<String> phases;
    private final LongSupplier nanoTime;
    private final long start;
    private long reportedAt;
    private int reportedPercent;

    CopyProgress(Consumer<String> phases, LongSupplier nanoTime) {
        this.phases = phases;
        this.nanoTime = nanoTime;
        this.start = nanoTime.getAsLong();
        this.reportedAt = start;
    }

    @Override
    public void accept(String line) {
        Matcher matcher = PROGRESS.matcher(line);
        if (!matcher.find()) {
            return;
        }
        int percent = Math.min(ALL, Integer.parseInt(matcher.group(1)));
        long now = nanoTime.getAsLong();
        if (percent >= reportedPercent + STEP && now - reportedAt >= QUIET.toNanos()) {
            reportedAt = now;
            reportedPercent = percent - percent % STEP;
            long minutes = Duration.ofNanos(now - start)
                    .multipliedBy(ALL - percent)
                    .dividedBy(percent)
                    .toMinutes();
            phases.accept(reportedPercent + " % copied" + (minutes == 0 ? "" : ", about " + minutes + " min left"));
        }
    }
}
