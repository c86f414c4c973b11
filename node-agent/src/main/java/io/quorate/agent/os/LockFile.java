package io.quorate.agent.os;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * What a server writes of itself into its data directory, {@code postmaster.pid} (PostgreSQL's src/include/utils/pidfile.h). It may be left
 * over, and after a loss of power hold anything; its second line is a path, in any encoding.
 */
public record LockFile(List<String> lines) {
    private static final int PORT = 3;
    private static final int STATUS = 7;

    public LockFile {
        lines = List.copyOf(lines);
    }

    public static Path in(Path dataDirectory) {
        return dataDirectory.resolve("postmaster.pid");
    }

    /** Empty when there is none. */
    public static Optional<LockFile> read(Path dataDirectory) throws IOException {
        try {
            return Optional.of(new LockFile(
                    RawText.read(in(dataDirectory)).lines().map(String::strip).toList()));
        } catch (NoSuchFileException none) {
            return Optional.empty();
        }
    }

    /** Also that of a server for one person, which has a sign before it. Empty where PostgreSQL finds none, and refuses to start. */
    public Optional<Long> pid() {
        return line(0).filter(line -> line.matches("-?0*[1-9][0-9]{0,9}")).map(line -> Math.abs(Long.parseLong(line)));
    }

    public Optional<String> port() {
        return line(PORT);
    }

    /** Such as {@code starting}, {@code ready} or {@code standby}. */
    public Optional<String> status() {
        return line(STATUS);
    }

    private Optional<String> line(int index) {
        return lines.size() > index ? Optional.of(lines.get(index)) : Optional.empty();
    }
}
