package io.quorate.agent.core.fencing;

import io.quorate.agent.os.BootId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads and writes the files in a lease directory, through which an agent and its guards communicate. guard.sh
 * documents their format.
 */
final class GuardFiles {
    static final String NO_LEASE = "none";
    static final String PAUSED = "paused";
    static final String STOP = "stop";

    private static final long MILLIS_PER_TICK = 10;

    private static final int MAX_DIGITS = 15;
    private static final int DELAY_FIELDS = 3;

    private final Path directory;
    private final BootId boot;

    GuardFiles(Path directory, BootId boot) {
        this.directory = directory;
        this.boot = boot;
    }

    void createDirectory() {
        try {
            Files.createDirectories(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        } catch (IOException e) {
            throw new UncheckedIOException("could not create lease directory " + directory, e);
        }
    }

    /** Returns true if the lease directory exists. Guards exit when it is missing. */
    boolean directoryExists() {
        return Files.isDirectory(directory);
    }

    /**
     * Formats a deadline for the guard. The value is rounded down to centiseconds, so it is never later than requested.
     */
    static String valueOf(Duration deadline) {
        return Long.toString(Math.floorDiv(deadline.toMillis(), MILLIS_PER_TICK));
    }

    /**
     * Replaces the guard's instruction atomically. The guard reads either the old or the new line, and always the new
     * one after this method returns.
     */
    void writeInstruction(String value) {
        Path next = directory.resolve("deadline.next");
        try {
            Files.writeString(next, boot + " " + value + "\n", StandardCharsets.US_ASCII);
            Files.move(
                    next,
                    directory.resolve("deadline"),
                    StandardCopyOption.ATOMIC_MOVE,
                    StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "could not write guard instruction \"" + value + "\" in directory " + directory, e);
        }
    }

    /** Returns the guard's instruction, or empty if there is none or it was written during another boot. */
    Optional<String> instruction() {
        String prefix = boot + " ";
        return read("deadline")
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.substring(prefix.length()).strip());
    }

    Optional<Duration> deadline() {
        return instruction().flatMap(GuardFiles::number).map(ticks -> Duration.ofMillis(ticks * MILLIS_PER_TICK));
    }

    /** Returns the process ID of the guard that most recently occupied this slot. */
    Optional<Long> guardPid(String slot) {
        return read("guard." + slot + ".pid")
                .flatMap(text -> text.lines().findFirst())
                .flatMap(GuardFiles::number);
    }

    /**
     * Returns the boot time of the last round of the guard with this pid, or empty if it has completed none in this
     * slot.
     */
    Optional<Duration> lastRound(String slot, long pid) {
        String prefix = pid + " ";
        return read(aliveFile(slot))
                .flatMap(text -> text.lines().findFirst())
                .filter(line -> line.startsWith(prefix))
                .flatMap(line -> number(line.substring(prefix.length())))
                .map(ticks -> Duration.ofMillis(ticks * MILLIS_PER_TICK));
    }

    /** Returns the last measurement of the guard with this pid. A guard of an earlier version reports none. */
    Optional<FenceDelay> lastDelay(String slot, long pid) {
        List<Long> fields = read("guard." + slot + ".delay")
                .flatMap(text -> text.lines().findFirst())
                .stream()
                .flatMap(line -> Stream.of(line.split(" ", -1)))
                .flatMap(field -> number(field).stream())
                .toList();
        return fields.size() == DELAY_FIELDS && fields.get(0) == pid
                ? Optional.of(new FenceDelay(
                        Duration.ofMillis(fields.get(1) * MILLIS_PER_TICK),
                        Duration.ofMillis(fields.get(2) * MILLIS_PER_TICK)))
                : Optional.empty();
    }

    /**
     * Deletes the heartbeat file of this slot, so that a guard from an earlier boot is not mistaken for a new guard
     * with the same pid.
     */
    void deleteLastRound(String slot) {
        try {
            Files.deleteIfExists(directory.resolve(aliveFile(slot)));
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "could not remove file " + aliveFile(slot) + " in directory " + directory, e);
        }
    }

    Path sleepPipe(String slot) {
        return directory.resolve("guard." + slot + ".sleep");
    }

    private static String aliveFile(String slot) {
        return "guard." + slot + ".alive";
    }

    private static Optional<Long> number(String text) {
        boolean isNumber = !text.isEmpty()
                && text.length() <= MAX_DIGITS
                && text.chars().allMatch(digit -> digit >= '0' && digit <= '9');
        return isNumber ? Optional.of(Long.valueOf(text)) : Optional.empty();
    }

    private Optional<String> read(String name) {
        try {
            return Optional.of(Files.readString(directory.resolve(name), StandardCharsets.ISO_8859_1));
        } catch (NoSuchFileException none) {
            return Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException("could not read file " + name + " in directory " + directory, e);
        }
    }
}
