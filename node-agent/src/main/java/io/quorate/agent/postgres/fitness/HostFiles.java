package io.quorate.agent.postgres.fitness;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks that the server could use a file, without loading it into the server. A library is examined again only when it, one of its
 * dependencies or the cache of the dynamic linker has changed. This class is not thread-safe.
 */
final class HostFiles {

    private static final byte[] ELF = {0x7f, 'E', 'L', 'F'};
    private static final Path LINKER_CACHE = Path.of("/etc/ld.so.cache");
    private static final Duration LIMIT = Duration.ofSeconds(5);
    private static final int UNREADABLE = 77;

    private static final Pattern FOUND = Pattern.compile("(\\S+) => (/[!-~]+)");
    private static final Pattern NOT_FOUND = Pattern.compile("([!-~]+) => not found");

    private final List<String> asServerUser;
    private final Map<Path, Examined> examined = new HashMap<>();

    /** The result for one file, which is valid while the watched files have these stamps. */
    private record Examined(Optional<String> fault, List<Path> watched, List<String> stamps) {

        static Examined of(Optional<String> fault, List<Path> watched) {
            return new Examined(fault, watched, stampsOf(watched));
        }
    }

    HostFiles(List<String> asServerUser) {
        this.asServerUser = asServerUser;
    }

    /** Returns values that change when one of the files is removed, replaced, written or given other permissions. */
    static List<String> stampsOf(List<Path> files) {
        List<String> stamps = new ArrayList<>();
        for (Path file : files) {
            try {
                stamps.add(String.valueOf(Files.getAttribute(file, "unix:ctime")));
            } catch (IOException e) {
                stamps.add(e.getClass().getName());
            }
        }
        return stamps;
    }

    /** Discards the results, so that a repair that no watched file shows is noticed too. */
    void forgetFaults() {
        examined.values().removeIf(result -> result.fault().isPresent());
    }

    /**
     * Returns why the server cannot use the file, as a predicate such as "is not installed". Returns empty if nothing shows a fault.
     *
     * @param programs the directory of PostgreSQL's programs
     */
    Optional<String> faultOf(NeededFile needed, Path programs) throws IOException, InterruptedException {
        for (String candidate : needed.candidates()) {
            Path file;
            try {
                file = Path.of(candidate);
            } catch (InvalidPathException notInAgentsCharacterSet) {
                return Optional.empty();
            }
            if (Files.isRegularFile(file)) {
                Examined last = examined.get(file);
                if (last == null || !last.stamps().equals(stampsOf(last.watched()))) {
                    last = examine(file, needed.isLibrary(), programs);
                    examined.put(file, last);
                }
                return last.fault();
            }
        }
        return Optional.of("is not installed");
    }

    private Examined examine(Path file, boolean isLibrary, Path programs) throws IOException, InterruptedException {
        List<String> before = stampsOf(List.of(file));
        Optional<String> unreadable = Optional.of("is not readable (" + file + ")");
        try (InputStream content = Files.newInputStream(file)) {
            if (isLibrary && !Arrays.equals(content.readNBytes(ELF.length), ELF)) {
                return new Examined(Optional.of("is not a shared library (" + file + ")"), List.of(file), before);
            }
        } catch (AccessDeniedException | NoSuchFileException e) {
            return new Examined(unreadable, List.of(file), before);
        }
        ProgramRun run = run("test -r \"$0\" || exit " + UNREADABLE + (isLibrary ? "; exec ldd \"$0\"" : ""), file);
        if (run.exitCode() == UNREADABLE) {
            return new Examined(unreadable, List.of(file), before);
        }
        List<Path> watched = new ArrayList<>(List.of(file, LINKER_CACHE));
        FOUND.matcher(run.output()).results().forEach(found -> watched.add(Path.of(found.group(2))));
        List<String> missing = missingDependencies(run.output(), file, programs);
        return Examined.of(
                missing.isEmpty()
                        ? Optional.empty()
                        : Optional.of("depends on " + String.join(", ", missing)
                                + ", which the dynamic linker does not find"),
                watched);
    }

    /**
     * Leaves out the dependencies that the server may find although ldd does not: those of the server's own program, and those in the
     * directories that its search path usually adds.
     */
    private List<String> missingDependencies(String listing, Path file, Path programs)
            throws IOException, InterruptedException {
        List<String> missing = NOT_FOUND
                .matcher(listing)
                .results()
                .map(found -> found.group(1))
                .distinct()
                .filter(name -> Stream.of(
                                file.resolveSibling(name),
                                programs.resolveSibling("lib").resolve(name))
                        .noneMatch(Files::exists))
                .toList();
        if (missing.isEmpty()) {
            return missing;
        }
        String ofServer = run("exec ldd \"$0\"", programs.resolve("postgres")).output();
        return missing.stream()
                .filter(name -> !ofServer.contains(name + " => "))
                .toList();
    }

    private ProgramRun run(String script, Path file) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(asServerUser);
        command.addAll(List.of("/bin/sh", "-c", script, file.toString()));
        return new Programs().run(command, Map.of(), LIMIT);
    }
}
