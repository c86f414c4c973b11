package io.quorate.agent.os;

import java.io.IOException;
import java.nio.file.Path;

/** Thrown when a file could be read, but its content is damaged. Unlike after other I/O errors, a retry cannot help. */
public final class DamagedFileException extends IOException {
    private static final long serialVersionUID = 1L;

    public DamagedFileException(Path file, String reason) {
        super("file " + file + " is corrupt: " + reason);
    }
}
