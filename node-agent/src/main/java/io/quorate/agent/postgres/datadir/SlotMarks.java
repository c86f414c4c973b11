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
 * What this node knows of its slots that are the same on all nodes: a line for each, with the epoch in which it was last sound, or that it is
 * not. It outlives the agent and a change of the primary. Thread-safe.
 */
public final class SlotMarks {
    /** Its consumer would miss changes, or meet what cannot be decoded. */
    private static final String UNSOUND = "unsound";
    /** No slot is called so: the last version of the settings that was seen. */
    private static final String VERSION = ".";

    private final Path file;
    private final DurableFiles writer;
    private boolean isInSuccession;

    public SlotMarks(Path file, DurableFiles writer) {
        this.file = file;
        this.writer = writer;
    }

    /** While a promotion decides which slots it takes over. */
    public synchronized boolean isInSuccession() {
        return isInSuccession;
    }

    public synchronized void inSuccession(boolean isUnderWay) {
        isInSuccession = isUnderWay;
    }

    public synchronized Set<String> slots() throws IOException {
        Set<String> slots = new TreeSet<>(all().keySet());
        slots.remove(VERSION);
        return slots;
    }

    public synchronized boolean isUnsound(String slot) throws IOException {
        return UNSOUND.equals(all().get(slot));
    }

    /** On the primary of this epoch: it is not, nor has it been taken over from the primary before. */
    public synchronized boolean isUnsound(String slot, Epoch epoch) throws IOException {
        String mark = all().getOrDefault(slot, text(epoch));
        return !mark.equals(text(epoch));
    }

    public synchronized boolean isSound(String slot, Epoch epoch) throws IOException {
        return text(epoch).equals(all().get(slot));
    }

    public synchronized void sound(String slot, Epoch epoch) throws IOException {
        put(slot, text(epoch), epoch);
    }

    public synchronized void unsound(String slot) throws IOException {
        put(slot, UNSOUND);
    }

    /** @param epoch of the primary that was asked */
    public synchronized void unsound(String slot, Epoch epoch) throws IOException {
        put(slot, UNSOUND, epoch);
    }

    public synchronized void forget(String slot) throws IOException {
        Map<String, String> marks = all();
        if (marks.remove(slot) != null) {
            write(marks);
        }
    }

    /** False for a version from before the last one that was seen: a log that is catching up tells the past. */
    public synchronized boolean isLatest(long version) throws IOException {
        return version >= Long.parseLong(all().getOrDefault(VERSION, "0"));
    }

    public synchronized void saw(long version) throws IOException {
        if (isLatest(version)) {
            put(VERSION, Long.toString(version));
        }
    }

    /**
     * This server follows nobody any more, and is primary of another epoch: what was sound in the one before stays so, and nothing else. A
     * logical slot keeps its mark of the epoch before: it is not sound in this one yet.
     *
     * @param wanted slots that the primary before should have had, also if this node has not heard of them
     */
    public synchronized void succeed(Epoch before, Epoch epoch, List<PermanentSlot> wanted) throws IOException {
        Map<String, String> marks = all();
        for (PermanentSlot slot : wanted) {
            String mark = marks.getOrDefault(slot.name(), UNSOUND);
            if (!mark.equals(text(before))) {
                marks.put(slot.name(), UNSOUND);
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
        return blank > 0
                ? Optional.of(Map.entry(line.substring(0, blank), line.substring(blank + 1)))
                : Optional.empty();
    }

    /** What was seen in one epoch says nothing of a later one: whoever was slow comes too late. */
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
