package io.quorate.agent.postgres.datadir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Locates the programs of another major version. They are expected next to the known ones, in a directory whose path
 * differs only in the version number.
 */
final class MajorVersionPrograms {
    private static final Pattern VERSIONED_DIRECTORY = Pattern.compile("(.*/(?:pgsql-)?)[0-9]+(/bin)");

    private MajorVersionPrograms() {}

    /**
     * Returns the directory with the programs of the given major version.
     *
     * @param known the program directory of any version
     * @return empty if the programs are not installed, or if the known directory has no version number
     */
    static Optional<Path> find(Path known, int majorVersion) {
        return expectedDirectory(known, majorVersion)
                .filter(directory -> Files.isExecutable(directory.resolve("postgres")));
    }

    /** Returns the directory in which the programs of the given major version would be installed. */
    static Optional<Path> expectedDirectory(Path known, int majorVersion) {
        Matcher place = VERSIONED_DIRECTORY.matcher(known.toString());
        return place.matches()
                ? Optional.of(Path.of(place.group(1) + majorVersion + place.group(2)))
                : Optional.empty();
    }
}
