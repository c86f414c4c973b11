package io.quorate.agent.os;

import io.quorate.common.SecretMask;
import java.nio.charset.StandardCharsets;

/**
 * The result of running a program.
 *
 * @param exitCode the exit code, which is meaningless if the program was killed at its deadline
 * @param output the last part of its standard output and standard error, in order of arrival
 * @param isTimedOut true if the program was still running at the deadline and was killed
 * @param isReadToEnd true if the output was read to its end; otherwise the absence of a message proves nothing
 */
public record ProgramRun(int exitCode, String output, boolean isTimedOut, boolean isReadToEnd) {

    public boolean isSuccess() {
        return !isTimedOut && exitCode == 0;
    }

    /** Describes how the program exited, followed by its last output, for use in messages. */
    public String summary() {
        String end = isTimedOut ? "timed out and was killed" : "exited with code " + exitCode;
        return output.isBlank() ? end : end + ": " + SecretMask.text(output.strip());
    }

    /** Returns false if the output is so long that its beginning may have been discarded. */
    public boolean hasWholeOutput() {
        // Up to three bytes of a divided character are discarded too.
        return output.getBytes(StandardCharsets.UTF_8).length < Programs.OUTPUT_LIMIT - 3;
    }
}
