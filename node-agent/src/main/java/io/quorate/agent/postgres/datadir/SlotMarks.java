package io.quorate.agent.postgres.datadir;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PermanentSlot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Stores the state of the cluster-wide replication slots on this node. The file has one line per slot, with either the
 * epoch in which the slot was last valid or a mark that it is invalid. The state survives agent restarts and changes of
 * the primary. This class is thread-safe.
 */
public final class SlotMarks {
    /** The mark of an invalid slot: its consumer would miss changes, or encounter WAL that cannot be decoded. */
    private static final String INVALID = "unsound";
    /** The start of the mark of a lost slot without a placeholder, which the epoch follows. */
    private static final String MISSING = "missing ";

    /** The key under which the latest known settings version is stored. It is not a valid slot name. */
    private static final String VERSION = ".";

    private final Path file;
    private final DurableFiles writer;
    private boolean isTakeoverInProgress;
    private long feedbackLosses;

    public SlotMarks(Path file, DurableFiles writer) {
        this.file = file;
        this.writer = writer;
    }

    /** Returns true while a promotion is deciding which slots it takes over. */
    public synchronized boolean isTakeoverInProgress() {
        return isTakeoverInProgress;
    }

    public synchronized void setTakeoverInProgress(boolean isUnderWay) {
        isTakeoverInProgress = isUnderWay;
    }

    public synchronized Set<String> slots() throws IOException {
        Set<String> slots = new TreeSet<>(all().keySet());
        slots.remove(VERSION);
        return slots;
    }

    public synchronized boolean isInvalid(String slot) throws IOException {
        return INVALID.equals(all().get(slot));
    }

    /**
     * Returns true if, on the primary of the given epoch, the slot is marked invalid or has not been taken over from
     * the previous primary.
     */
    public synchronized boolean isInvalid(String slot, Epoch epoch) throws IOException {
        String mark = all().getOrDefault(slot, text(epoch));
        return !mark.equals(text(epoch));
    }

    public synchronized boolean isValid(String slot, Epoch epoch) throws IOException {
        return text(epoch).equals(all().get(slot));
    }

    /** Returns true if the slot was valid in some epoch, and has not been marked invalid since. */
    public synchronized boolean wasValid(String slot) throws IOException {
        return !INVALID.equals(all().getOrDefault(slot, INVALID));
    }

    public synchronized void markValid(String slot, Epoch epoch) throws IOException {
        put(slot, text(epoch), epoch);
    }

    public synchronized void markMissing(String slot, Epoch epoch) throws IOException {
        put(slot, MISSING + text(epoch));
    }

    public synchronized boolean isMissing(String slot, Epoch epoch) throws IOException {
        return (MISSING + text(epoch)).equals(all().get(slot));
    }

    public synchronized void markInvalid(String slot) throws IOException {
        put(slot, INVALID);
    }

    /**
     * Marks the slot as invalid, unless it is marked valid in a later epoch.
     *
     * @param epoch the epoch of the primary that was queried
     */
    public synchronized void markInvalid(String slot, Epoch epoch) throws IOException {
        put(slot, INVALID, epoch);
    }

    /**
     * Marks the logical slots as invalid, because the primary of this epoch has lost its physical slot for this
     * standby. It may then have removed catalog rows that the copies need.
     */
    public synchronized void recordLostFeedback(Epoch epoch, List<PermanentSlot> slots) throws IOException {
        feedbackLosses++;
        for (PermanentSlot slot : slots) {
            if (slot.isLogical()) {
                markInvalid(slot.name(), epoch);
            }
        }
    }

    /** Returns a number that changes with each call of {@link #recordLostFeedback}. */
    public synchronized long feedbackLosses() {
        return feedbackLosses;
    }

    public synchronized void forget(String slot) throws IOException {
        Map<String, String> marks = all();
        if (marks.remove(slot) != null) {
            write(marks);
        }
    }

    /**
     * Returns false if the settings version is older than the latest known one. This happens while the Raft log is
     * being replayed.
     */
    public synchronized boolean isLatest(long version) throws IOException {
        return version >= Long.parseLong(all().getOrDefault(VERSION, "0"));
    }

    public synchronized void recordVersion(long version) throws IOException {
        if (isLatest(version)) {
            put(VERSION, Long.toString(version));
        }
    }

    /**
     * Updates the marks when this server becomes the primary of a new epoch. Only slots that were valid in the previous
     * epoch stay valid. A logical slot keeps its mark from the previous epoch, because it is not yet valid in the new
     * one.
     *
     * @param wanted the slots that the previous primary should have had, including any that this node has no mark for
     */
    public synchronized void takeOver(Epoch before, Epoch epoch, List<PermanentSlot> wanted) throws IOException {
        Map<String, String> marks = all();
        for (PermanentSlot slot : wanted) {
            String mark = marks.getOrDefault(slot.name(), INVALID);
            if (!mark.equals(text(before))) {
                marks.put(slot.name(), INVALID);
            } else if (!slot.isLogical()) {
                marks.put(slot.name(), text(epoch));
            }
        }
        write(marks);
    }

    private static String text(Epoch epoch) {
        return Long.toString(epoch.number());
    }

    private Map<String, String> all() throws IOException {
        Map<String, String> marks = new TreeMap<>();
        StateFile.skipDamagedLines(file, UTF_8, SlotMarks::parse)
                .forEach(mark -> marks.put(mark.getKey(), mark.getValue()));
        return marks;
    }

    private static Optional<Map.Entry<String, String>> parse(String line) {
        int blank = line.indexOf(' ');
        return blank > 0 && line.matches("\\S+ [0-9]{1,19}|[^.]+ .*")
                ? Optional.of(Map.entry(line.substring(0, blank), line.substring(blank + 1)))
                : Optional.empty();
    }

    /**
     * Stores the mark unless the slot is already marked with a later epoch. A delayed observation from an earlier epoch
     * says nothing about a later one.
     */
    private void put(String slot, String mark, Epoch epoch) throws IOException {
        String present = all().getOrDefault(slot, "");
        if (!present.matches("[0-9]+") || Long.parseLong(present) <= epoch.number()) {
            put(slot, mark);
        }
    }

    private void put(String slot, String mark) throws IOException {
        Map<String, String> marks = all();
        if (!mark.equals(marks.put(slot, mark))) {
            write(marks);
        }
    }

    private void write(Map<String, String> marks) throws IOException {
        StringBuilder text = new StringBuilder();
        marks.forEach((slot, mark) -> text.append(slot).append(' ').append(mark).append('\n'));
        writer.write(file, text.toString());
    }
}
