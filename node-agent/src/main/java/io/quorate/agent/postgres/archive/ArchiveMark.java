package io.quorate.agent.postgres.archive;

import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Records the progress of WAL archiving: all WAL before this position has been archived, and so have the history files
 * of all timelines up to this one, except for gaps that have been reported. The mark is a lower bound. A standby stores
 * the primary's mark, and continues from it when it is promoted.
 */
final class ArchiveMark {
    private final ServerContext context;
    private final Path file;

    /** Holds the result of {@link FinalArchiveMark}, which another thread writes. */
    private final Path finalFile;

    /** Holds the system identifier that the mark belongs to. A restore or a major upgrade changes it. */
    private final Path systemFile;

    private volatile Optional<WalPosition> known = Optional.empty();

    ArchiveMark(ServerContext context) {
        this.context = context;
        this.file = context.files().archiveMark();
        this.finalFile = file.resolveSibling("archive_final.txt");
        this.systemFile = file.resolveSibling("archive_system.txt");
    }

    /** Returns the mark that was last read or written. May be called from any thread. */
    Optional<WalPosition> known() {
        return known;
    }

    /** Reads the mark. Returns empty if it is missing or corrupt, or belongs to another database system. */
    Optional<WalPosition> read() throws IOException {
        Optional<WalPosition> stored = Files.notExists(file) || isOfAnotherSystem() ? Optional.empty() : parse(file);
        Optional<WalPosition> atStop = parse(finalFile);
        known = stored.map(mark -> atStop.filter(last ->
                        last.timeline().equals(mark.timeline()) && last.lsn().isAfter(mark.lsn()))
                .orElse(mark));
        return known;
    }

    void move(WalPosition to) throws IOException {
        if (read().equals(Optional.of(to))) {
            return;
        }
        context.writer().writeForThisRun(file, text(to));
        Optional<String> system = system();
        if (system.isPresent()) {
            var _ = context.writer().writeChanged(systemFile, system.get());
        }
        known = Optional.of(to);
    }

    void recordFinal(WalPosition position) throws IOException {
        context.writer().writeForThisRun(finalFile, text(position));
    }

    private boolean isOfAnotherSystem() throws IOException {
        Optional<String> system = system();
        return system.isPresent()
                && !Files.notExists(systemFile)
                && !SmallFiles.readString(systemFile, StandardCharsets.ISO_8859_1)
                        .equals(system.get());
    }

    private Optional<String> system() {
        return DataDirectoryProbe.systemIdentifier(context.files()).map(system -> Long.toUnsignedString(system) + "\n");
    }

    private static String text(WalPosition position) {
        return position.timeline().number() + " " + position.lsn() + "\n";
    }

    private static Optional<WalPosition> parse(Path file) throws IOException {
        return StateFile.ignoreIfDamaged(file, StandardCharsets.ISO_8859_1, text -> {
            String[] fields = text.strip().split(" ", -1);
            return fields.length == 2
                    ? Optional.of(new WalPosition(new Timeline(Long.parseLong(fields[0])), Lsn.parse(fields[1])))
                    : Optional.empty();
        });
    }
}
