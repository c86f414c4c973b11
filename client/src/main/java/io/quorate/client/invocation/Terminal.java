package io.quorate.client.invocation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Records which of the standard streams are connected to a terminal. */
public record Terminal(boolean stdin, boolean stdout, boolean stderr) {
    /**
     * Determines the terminal state of this process from {@code /proc}. {@code System.console()} is not used because
     * its behaviour changed in JDK 22.
     */
    static Terminal ofProcess() {
        return new Terminal(isTerminal(0), isTerminal(1), isTerminal(2));
    }

    private static boolean isTerminal(int descriptor) {
        try {
            String target = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor))
                    .toString();
            return target.startsWith("/dev/pts/") || target.startsWith("/dev/tty") || target.equals("/dev/console");
        } catch (IOException noSuchLink) {
            // The stream is closed or there is no /proc. Assume that there is no terminal, so that the user is not
            // prompted.
            return false;
        }
    }
}
