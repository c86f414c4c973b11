package io.quorate.consensus.ratis;

import java.io.IOException;
import java.io.Serial;

/** Thrown if a file of the Raft directory could be read, and its content or its absence proves damage. */
final class DamagedFileException extends IOException {
    @Serial
    private static final long serialVersionUID = 1L;

    DamagedFileException(String message) {
        super(message);
    }
}
