package io.quorate.deploy.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;

/**
 * Records passed rounds in a file so that an interrupted long run can resume. The {@code endurance} profile puts the
 * file below {@code target}, so {@code mvn clean} starts over.
 *
 * @param file the file, or empty to run all rounds and record nothing
 */
public record FinishedRounds(Optional<Path> file) {
    private static final String SETTING = "endurance.record";

    static FinishedRounds ofThisBuild() {
        return new FinishedRounds(Optional.ofNullable(System.getProperty(SETTING))
                .filter(text -> !text.isBlank())
                .map(Path::of));
    }

    /** Returns true if rounds are recorded, which means that this is a long run. */
    public static boolean areKept() {
        return ofThisBuild().file.isPresent();
    }

    boolean contains(Method test, int round) {
        return file.filter(Files::exists)
                .map(path -> lines(path).stream().anyMatch(line -> line.startsWith(key(test, round))))
                .orElse(false);
    }

    /** Records a round as passed, with its measurements. */
    void add(Method test, int round, List<String> figures) {
        file.ifPresent(path -> append(path, key(test, round) + String.join("; ", figures) + System.lineSeparator()));
    }

    private static String key(Method test, int round) {
        return test.getDeclaringClass().getSimpleName() + "." + test.getName() + " " + round + ": ";
    }

    private static List<String> lines(Path path) {
        try {
            return Files.readAllLines(path);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + path, e);
        }
    }

    private static void append(Path path, String line) {
        try {
            Files.createDirectories(path.toAbsolutePath().getParent());
            Files.writeString(path, line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + path, e);
        }
    }
}
