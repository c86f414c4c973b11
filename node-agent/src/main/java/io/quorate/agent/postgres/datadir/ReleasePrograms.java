package io.quorate.agent.postgres.datadir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The programs of another major release: installed beside the ones that are known, in a directory that differs by its number only. */
final class ReleasePrograms {
    private static final Pattern PLACE = Pattern.compile("(.*/(?:pgsql-)?)[0-9]+(/bin)");

    private ReleasePrograms() {}

    /**
     * @param known programs of any release
     * @return empty where they are not installed, or the known ones lie in a directory without a number
     */
    static Optional<Path> find(Path known, int release) {
        return place(known, release).filter(directory -> Files.isExecutable(directory.resolve("postgres")));
    }

    /** Where they would be. */
    static Optional<Path> place(Path known, int release) {
        Matcher place = PLACE.matcher(known.toString());
        return place.matches() ? Optional.of(Path.of(place.group(1) + release + place.group(2))) : Optional.empty();
    }
}
