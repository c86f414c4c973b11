package io.quorate.consensus.protocol;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The last verdict on the model, stored in a file with TLC's results and a checksum of all inputs. While the checksum
 * is unchanged, TLC would give the same results and need not run.
 *
 * @param model the directory of {@code Quorate.tla}
 * @param testSources the directory of the classes that run TLC and define the expected results
 * @param checker the TLC jar
 */
record ModelRecord(Path model, Path testSources, Path checker) {
    private static final String CHECKSUM = "inputs: ";

    /** Matches the files that only the slow tests read. Those tests always run TLC, and record no verdict. */
    private static final String SLOW_ONLY =
            "(.*/)?(model/((eager|policy|loss|pause)/.*|(Policy|Loss|Pause)\\.tla)|((Eager|Policy|Loss|Pause)ModelIT|SlowModelChecks)\\.java)";

    Path file() {
        return model.resolve("verdict.txt");
    }

    /**
     * Returns true if a verdict is recorded for exactly the current inputs. A corrupt file, or a merge of two records,
     * does not match.
     */
    boolean isCurrent() throws IOException {
        return Files.exists(file())
                && Files.readAllLines(file()).stream()
                        .filter(line -> line.startsWith(CHECKSUM))
                        .toList()
                        .equals(List.of(CHECKSUM + inputs()));
    }

    /**
     * Writes the record.
     *
     * @param inputs the checksum of the inputs from before TLC read them
     */
    void write(String inputs, Map<String, String> verdicts) throws IOException {
        Files.writeString(file(), text(inputs, verdicts));
    }

    /**
     * Returns the content of the record.
     *
     * @param verdicts the results, keyed by the configuration that TLC checked
     */
    static String text(String inputs, Map<String, String> verdicts) {
        StringBuilder text = new StringBuilder(CHECKSUM + inputs + "\n");
        new TreeMap<>(verdicts).forEach((config, result) -> text.append(config + ": " + result + "\n"));
        return text.toString();
    }

    /**
     * Returns one checksum of all inputs. With one per file, the merge of two records could match a model that was
     * never checked.
     */
    String inputs() throws IOException {
        MessageDigest digest = sha256();
        for (Path directory : List.of(model, testSources)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path input : files.filter(ModelRecord::isInput)
                        .sorted(byName(directory))
                        .toList()) {
                    add(digest, name(directory, input), withUnixLines(Files.readAllBytes(input)));
                }
            }
        }
        add(digest, "TLC", Files.readAllBytes(checker));
        return HexFormat.of().formatHex(digest.digest());
    }

    static boolean isInput(Path file) {
        String path = file.toString().replace('\\', '/');
        if (path.matches(SLOW_ONLY)) {
            return false;
        }
        return path.endsWith(".tla")
                || path.endsWith(".cfg")
                || path.matches(".*/traces/[^/]+\\.txt")
                || path.endsWith(".java");
    }

    private static Comparator<Path> byName(Path directory) {
        return Comparator.comparing(file -> name(directory, file));
    }

    private static String name(Path directory, Path file) {
        return directory.relativize(file).toString().replace('\\', '/');
    }

    /**
     * Normalizes line endings, which Git changes on other systems and which neither TLC nor the compiler distinguishes.
     */
    private static byte[] withUnixLines(byte[] content) {
        return new String(content, StandardCharsets.ISO_8859_1)
                .replace("\r\n", "\n")
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Adds a file with its length, so that content cannot move between files without changing the checksum. */
    private static void add(MessageDigest digest, String name, byte[] content) {
        digest.update((name + "\n" + content.length + "\n").getBytes(StandardCharsets.UTF_8));
        digest.update(content);
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available, although every JDK must support it", e);
        }
    }
}
