package io.quorate.consensus.codec;

import java.io.Serial;

/**
 * Thrown when this version of Quorate cannot decode bytes or a protobuf message. The exception message names the field,
 * its value and the expected values.
 */
public final class CodecException extends Exception {
    @Serial
    private static final long serialVersionUID = 1L;

    public CodecException(String message) {
        super(message);
    }

    public CodecException(String message, Throwable cause) {
        super(message, cause);
    }
}
