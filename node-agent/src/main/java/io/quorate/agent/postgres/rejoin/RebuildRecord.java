package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.common.CloneOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Stores the operator's options and the sources that were already copied, until the node streams. They must survive a
 * restart of the agent, which would otherwise ignore an explicit choice or copy a useless source again.
 *
 * @param copied the kinds of source from which a complete copy was made
 */
public record RebuildRecord(CloneOptions options, Set<Kind> copied) {
    /** The kinds of source, in the order of preference. */
    public enum Kind {
        BACKUP,
        STANDBY,
        PRIMARY
    }

    /** Returns the record of a new request. The permission to overwrite data is never stored. */
    public static RebuildRecord of(CloneOptions options) {
        return new RebuildRecord(new CloneOptions(options.from(), options.maxRate(), false), Set.of());
    }

    RebuildRecord afterCopyOf(Kind kind) {
        Set<Kind> all = EnumSet.of(kind);
        all.addAll(copied);
        return new RebuildRecord(options, all);
    }

    static Path file(Path state) {
        return state.resolve("rebuild.txt");
    }

    static RebuildRecord read(Path state) throws IOException {
        if (!DataDirectoryProbe.exists(file(state))) {
            return of(CloneOptions.DEFAULT);
        }
        Matcher fields = Pattern.compile("from=(.*)\nmax_rate=(.*)\ncopied=(.*)\n")
                .matcher(SmallFiles.readString(file(state), StandardCharsets.ISO_8859_1));
        String damaged = "the file " + file(state) + " is damaged: run 'clusterctl reinit' to replace it";
        if (!fields.matches()) {
            throw new IOException(damaged);
        }
        try {
            return new RebuildRecord(
                    new CloneOptions(fields.group(1), fields.group(2), false),
                    Stream.of(fields.group(3).split(" ", -1))
                            .filter(name -> !name.isEmpty())
                            .map(Kind::valueOf)
                            .collect(Collectors.toSet()));
        } catch (IllegalArgumentException e) {
            throw new IOException(damaged, e);
        }
    }

    /** Writes the record into the directory with the files that the agent manages for PostgreSQL. */
    public void write(Path state, DurableFiles writer) throws IOException {
        writer.makeDirectory(state);
        writer.write(
                file(state),
                "from=" + options.from() + "\nmax_rate=" + options.maxRate() + "\ncopied="
                        + copied.stream().sorted().map(Kind::name).collect(Collectors.joining(" ")) + "\n");
    }
}
