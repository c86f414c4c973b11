package io.quorate.agent.feature.backup.engine;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Adds up the rounded file sizes in the output of {@code pgbackrest restore}. This class is thread-safe. */
final class RestoredBytes implements Consumer<String> {
    private static final String SIZE = "([0-9]{1,4}(?:\\.[0-9])?)([KMG]?)B";

    /** Matches the size of a file, after that of its changed blocks if the backup is block incremental. */
    private static final Pattern SIZES = Pattern.compile("[( ](?:" + SIZE + "/)?" + SIZE + ", [0-9.]{1,6}%\\)");

    private final AtomicLong copied = new AtomicLong();
    private final AtomicLong unchanged = new AtomicLong();

    @Override
    public void accept(String line) {
        Matcher sizes = SIZES.matcher(line);
        if (line.contains(" restore file ") && sizes.find()) {
            long size = bytes(sizes, 3);
            long changed = sizes.group(1) == null ? size : Math.min(size, bytes(sizes, 1));
            long written = line.contains(" - exists and ") ? 0 : changed;
            copied.addAndGet(written);
            unchanged.addAndGet(size - written);
        }
    }

    private static long bytes(Matcher sizes, int group) {
        int power = List.of("", "K", "M", "G").indexOf(sizes.group(group + 1));
        return (long) (Double.parseDouble(sizes.group(group)) * (1L << (10 * power)));
    }

    long copied() {
        return copied.get();
    }

    long unchanged() {
        return unchanged.get();
    }
}
