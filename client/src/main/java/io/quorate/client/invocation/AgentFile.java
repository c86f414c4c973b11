package io.quorate.client.invocation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/** The file of the agent on this machine, as far as clusterctl needs it. Only the line that counts is read: that takes no time. */
final class AgentFile {
    private static final Path USUAL_STATE = Path.of("/var/lib/quorate/state");
    private static final String STATE = "state_directory:";

    private AgentFile() {}

    /** Where the agent keeps its state; the usual place where the file is not there, belongs to another user, or names none. */
    static Path stateDirectory(Path file) {
        String text;
        try {
            text = Files.isReadable(file) ? Files.readString(file) : "";
        } catch (IOException notText) {
            return USUAL_STATE;
        }
        int start = text.startsWith(STATE) ? 0 : text.indexOf("\n" + STATE) + 1;
        if (!text.startsWith(STATE, start)) {
            return USUAL_STATE;
        }
        int end = text.indexOf('\n', start);
        String value = text.substring(start + STATE.length(), end < 0 ? text.length() : end);
        return path(value.strip());
    }

    /** In quotes, plain, or plain before a comment. */
    private static Path path(String value) {
        boolean isQuoted = value.startsWith("\"") || value.startsWith("'");
        int end = isQuoted ? value.indexOf(value.charAt(0), 1) : value.indexOf(" #");
        String path = value.substring(isQuoted ? 1 : 0, end < 0 ? value.length() : end);
        try {
            return Path.of(path.strip());
        } catch (InvalidPathException notOne) {
            return USUAL_STATE;
        }
    }
}
