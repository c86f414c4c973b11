package io.quorate.common.host;

import java.nio.file.Path;

/** Locates the files of an installed agent that a command reads although the user has not named them. */
public final class InstalledFiles {
    private InstalledFiles() {}

    /** Returns the given absolute path. The build moves it to another root, so that no test finds the user's agent. */
    public static Path at(String path) {
        return Path.of(System.getProperty("quorate.installation.root", "/"), path);
    }
}
