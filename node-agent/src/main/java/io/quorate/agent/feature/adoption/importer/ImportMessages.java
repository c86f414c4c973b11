package io.quorate.agent.feature.adoption.importer;

import io.quorate.agent.config.ConfigException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Collects the messages of an import: remarks about settings that work differently in Quorate, and problems, which make
 * the import fail.
 */
final class ImportMessages {
    private final List<Remark> remarks = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();

    private record Remark(Entry entry, String sentence) {}

    void remark(Entry entry, String sentence) {
        remarks.add(new Remark(entry, sentence));
    }

    void problem(Entry entry, String sentence) {
        problems.add(entry.message(sentence));
    }

    /**
     * Parses the value of an entry, and records a problem if it is invalid.
     *
     * @param reader throws IllegalArgumentException with a message that states the expected value
     */
    <T> Optional<T> read(Entry entry, Function<String, T> reader) {
        try {
            return Optional.of(reader.apply(entry.text()));
        } catch (IllegalArgumentException e) {
            problem(entry, String.valueOf(e.getMessage()));
            return Optional.empty();
        }
    }

    void throwIfAnyProblem() throws ConfigException {
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
    }

    /** Returns the remarks, sorted by file and line. */
    List<String> remarks() {
        return remarks.stream()
                .sorted(Comparator.comparing((Remark remark) -> remark.entry().source())
                        .thenComparingInt(remark -> remark.entry().line()))
                .map(remark -> remark.entry().message(remark.sentence()))
                .distinct()
                .toList();
    }
}
