package io.quorate.agent.os;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Identifies one boot of the machine. A value of the boot-time clock is meaningful only together with its boot ID. */
public record BootId(String value) {
    private static final Path FILE = Path.of("/proc/sys/kernel/random/boot_id");

    public BootId {
        if (!value.matches("[0-9a-zA-Z-]+")) {
            throw new IllegalArgumentException(
                    "invalid value \"" + value + "\" for the boot ID: expected letters, digits and hyphens");
        }
    }

    /**
     * Returns the ID of the current boot.
     *
     * @throws UncheckedIOException if it cannot be read
     */
    public static BootId read() {
        return read(FILE);
    }

    static BootId read(Path file) {
        try {
            return new BootId(Files.readString(file).strip());
        } catch (IOException e) {
            throw new UncheckedIOException("could not read the boot ID from " + file, e);
        }
    }

    @Override
    public String toString() {
        return value;
    }
}
