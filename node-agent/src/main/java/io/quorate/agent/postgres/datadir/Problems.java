package io.quorate.agent.postgres.datadir;

import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.RetainedCommits;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.os.Progress;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Collects, by topic, the problems of this server that operators should know about although no operation has failed.
 * This class is thread-safe.
 */
public final class Problems {
    private static final Duration TEMPORARY_REPORT_TIME = Duration.ofMinutes(10);

    private final Map<String, List<Remark>> byTopic = new TreeMap<>();
    private final Map<Remark, Deadline> past = new LinkedHashMap<>();
    private final Map<Remark, Deadline> pastNotes = new LinkedHashMap<>();
    private final Map<String, List<Remark>> notes = new TreeMap<>();
    private final Map<String, ProgressNote> inProgress = new TreeMap<>();
    private final Set<String> repairs = new LinkedHashSet<>();
    private Optional<Remark> serverError = Optional.empty();
    private final Map<MissingData, Deadline> missingData = new LinkedHashMap<>();
    private List<RetainedCommits> retainedCommits = List.of();
    private boolean restartWaits;
    private BackupReport backups = BackupReport.NONE;
    private SlotReport slots = SlotReport.NONE;

    /** Replaces the problems of a topic. An empty list clears them. */
    public synchronized void report(String topic, List<Remark> problems) {
        byTopic.put(topic, List.copyOf(problems));
    }

    /** Replaces the problems of the topic with problems that all have the same code. */
    public void report(String topic, ProblemCode code, List<String> texts) {
        report(topic, texts.stream().map(code::remark).toList());
    }

    /** Returns what was last reported about the topic. */
    public synchronized List<String> reported(String topic) {
        return byTopic.getOrDefault(topic, List.of()).stream().map(Remark::text).toList();
    }

    /** Reports a past problem for ten minutes, so that the user who caused it can still see the outcome. */
    public synchronized void reportTemporarily(Remark what) {
        past.put(what, Deadline.in(TEMPORARY_REPORT_TIME));
    }

    /** Includes a finding in the reports of the next minute, so that the node that it names learns of it. */
    public synchronized void announce(MissingData found) {
        if (missingData().stream()
                        .filter(each -> each.node().equals(found.node()))
                        .count()
                < MissingData.MAX_FILES) {
            missingData.put(found, Deadline.in(Duration.ofMinutes(1)));
        }
    }

    public synchronized List<MissingData> missingData() {
        missingData.values().removeIf(Deadline::hasPassed);
        return List.copyOf(missingData.keySet());
    }

    /** Keeps the description of a repair until the background task that writes the event log takes it. */
    public synchronized void recordRepair(String description) {
        repairs.add(description);
    }

    /** Returns the repairs that were recorded since the last call. */
    public synchronized List<String> takeRepairs() {
        List<String> taken = List.copyOf(repairs);
        repairs.clear();
        return taken;
    }

    /** Replaces the informational notes of a topic. */
    public synchronized void note(String topic, List<Remark> remarks) {
        notes.put(topic, List.copyOf(remarks));
    }

    /** Replaces the notes of the topic with notes that all have the same code. */
    public void note(String topic, ProblemCode code, List<String> texts) {
        note(topic, texts.stream().map(code::remark).toList());
    }

    /** Starts to show the progress of a long operation as a note in {@code clusterctl status}. Closing the result removes the note. */
    public ProgressNote progressOf(String operation) {
        return new ProgressNote(operation);
    }

    /** Shows the progress of one operation, as in "checkpoint in progress for 12 s: 180 MB written". Operations of under a second stay hidden. */
    public final class ProgressNote implements AutoCloseable {
        private final String operation;
        private final long startNanos = System.nanoTime();
        private Optional<Remark> latest = Optional.empty();
        private boolean isClosed;

        private ProgressNote(String operation) {
            this.operation = operation;
        }

        /** Replaces the detail. May be called from any thread. */
        public void show(String detail) {
            show(detail, "");
        }

        /** Replaces the detail with one that the status page may show without a login. */
        public void showPublicly(String detail) {
            show(detail, detail);
        }

        private void show(String detail, String publicValue) {
            // The duration advances only here, because clients take every change of the text for progress.
            String text = operation + " in progress for " + Math.max(1, seconds()) + " s: " + detail;
            synchronized (Problems.this) {
                if (!isClosed) {
                    latest = Optional.of(
                            ProblemCode.OPERATION_IN_PROGRESS.remark(text).withPublicValue(publicValue));
                    inProgress.put(operation, this);
                }
            }
        }

        /** Returns the latest note once the first second has passed, even if the operation has stalled since. */
        private Optional<Remark> remark() {
            return seconds() > 0 ? latest : Optional.empty();
        }

        private long seconds() {
            return Duration.ofNanos(System.nanoTime() - startNanos).toSeconds();
        }

        /**
         * Returns a progress measure that delegates to the given one, and also updates this note whenever a deadline
         * polls it.
         */
        public Progress showing(Progress progress, Supplier<String> detail) {
            return () -> {
                Optional<?> value = progress.measure();
                show(detail.get());
                return value;
            };
        }

        @Override
        public void close() {
            synchronized (Problems.this) {
                isClosed = true;
                inProgress.remove(operation, this);
            }
        }
    }

    /** Reports an informational note for ten minutes, like {@link #reportTemporarily}. */
    public synchronized void noteTemporarily(Remark what) {
        pastNotes.put(what, Deadline.in(TEMPORARY_REPORT_TIME));
    }

    /**
     * Sets PostgreSQL's own error message about why it does not stream. The value is empty if it streams or has logged
     * no reason.
     */
    public synchronized void setServerError(Optional<Remark> message) {
        serverError = message;
    }

    public synchronized void setRetainedCommits(List<RetainedCommits> commits) {
        retainedCommits = List.copyOf(commits);
    }

    public synchronized List<RetainedCommits> retainedCommits() {
        return retainedCommits;
    }

    public synchronized void setRestartPending(boolean isPending) {
        restartWaits = isPending;
    }

    public synchronized void backups(BackupReport report) {
        backups = report;
    }

    public synchronized void slots(SlotReport report) {
        slots = new SlotReport(report.epoch(), report.slots(), slots.walLimitGigabytes());
    }

    public synchronized void slotWalLimit(int gigabytes) {
        slots = new SlotReport(slots.epoch(), slots.slots(), Optional.of(gigabytes));
    }

    public synchronized List<String> all() {
        return Stream.concat(problems(), notes()).map(Remark::text).toList();
    }

    public synchronized Remarks remarks() {
        return new Remarks(serverError, problems().toList(), notes().toList(), restartWaits, backups)
                .withSlots(Optional.of(slots));
    }

    private Stream<Remark> problems() {
        past.values().removeIf(Deadline::hasPassed);
        return Stream.concat(texts(byTopic), past.keySet().stream());
    }

    private Stream<Remark> notes() {
        pastNotes.values().removeIf(Deadline::hasPassed);
        // Progress comes first, because a status carries only a limited number of notes.
        Stream<Remark> progress = inProgress.values().stream().flatMap(note -> note.remark().stream());
        return Stream.concat(progress, Stream.concat(texts(notes), pastNotes.keySet().stream()));
    }

    private static Stream<Remark> texts(Map<String, List<Remark>> topics) {
        return topics.values().stream().flatMap(List::stream);
    }
}
