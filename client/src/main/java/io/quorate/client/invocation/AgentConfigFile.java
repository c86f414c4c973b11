package io.quorate.client.invocation;

import io.quorate.common.host.InstalledFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/**
 * Reads the state directory from the agent configuration file on this machine. For speed, only that one line is parsed.
 */
final class AgentConfigFile {
    private static final Path DEFAULT_STATE_DIRECTORY = InstalledFiles.at("/var/lib/quorate/state");
    private static final String STATE = "state_directory:";

    private AgentConfigFile() {}

    /**
     * Returns the agent's state directory. Returns the default if the file is missing or unreadable, or does not set
     * it.
     */
    static Path stateDirectory(Path file) {
        return stateDirectory(file, DEFAULT_STATE_DIRECTORY);
    }

    static Path stateDirectory(Path file, Path fallback) {
        String text;
        try {
            text = Files.isReadable(file) ? Files.readString(file) : "";
        } catch (IOException notText) {
            return fallback;
        }
        int start = text.startsWith(STATE) ? 0 : text.indexOf("\n" + STATE) + 1;
        if (!text.startsWith(STATE, start)) {
            return fallback;
        }
        int end = text.indexOf('\n', start);
        String value = text.substring(start + STATE.length(), end < 0 ? text.length() : end);
        return path(value.strip(), fallback);
    }

    /** Parses a YAML value that is quoted, unquoted, or unquoted and followed by a comment. */
    private static Path path(String value, Path fallback) {
        boolean isQuoted = value.startsWith("\"") || value.startsWith("'");
        int end = isQuoted ? value.indexOf(value.charAt(0), 1) : value.indexOf(" #");
        String path = value.substring(isQuoted ? 1 : 0, end < 0 ? value.length() : end);
        try {
            return Path.of(path.strip());
        } catch (InvalidPathException e) {
            return fallback;
        }
    }
}
