package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.rejoin.RetainedEntry.Reason;
import io.quorate.agent.postgres.rejoin.RetainedRejoinData.RetainedCopy;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Lists everything that this node has retained: data directories, divergent WAL, and WAL that the archive refused. */
public final class RetainedInventory {
    private final ServerFiles files;
    private final RetainedDirectories directories;
    private final RetainedRejoinData rejoins;

    public RetainedInventory(ServerContext context) {
        this.files = context.files();
        this.directories = new RetainedDirectories(files);
        this.rejoins = RetainedRejoinData.of(context);
    }

    /** Returns the items, oldest first. */
    public List<RetainedEntry> entries() throws IOException {
        List<RetainedEntry> all = new ArrayList<>();
        List<RetainedCopy> copies = rejoins.copies();
        for (Path path : directories.moved()) {
            Optional<Long> system = DataDirectoryProbe.systemIdentifier(new ServerFiles(path, files.state()));
            all.add(new RetainedEntry(
                    directories.nameOf(path),
                    path,
                    directories.reasonOf(path),
                    time(path),
                    system,
                    system.isPresent() && directories.replaced(system.get()).equals(Optional.of(path)),
                    copies.stream()
                            .filter(copy -> copy.wal().startsWith(path))
                            .findFirst()
                            .map(RetainedInventory::discardedWal),
                    false));
        }
        for (Path path : directories.beingDeleted()) {
            all.add(entry(directories.nameOf(path), path, directories.reasonOf(path), Optional.empty(), true));
        }
        for (RetainedCopy copy : copies) {
            if (copy.holdsWal()) {
                String name = RetainedRejoinData.nameOf(copy.path());
                all.add(entry(name, copy.path(), Reason.REWIND, Optional.of(discarded(copy)), false));
            }
        }
        for (Path path : rejoins.missingOnSource()) {
            all.add(entry(
                    RetainedRejoinData.nameOf(path),
                    path,
                    Reason.REWIND,
                    Optional.of("table or index data that the primary has lost; this may be the last copy"),
                    false));
        }
        for (Path path : rejoins.beingDeleted()) {
            all.add(entry(RetainedRejoinData.nameOf(path), path, Reason.REWIND, Optional.empty(), true));
        }
        List<String> refused = refusedSegments(files);
        if (!refused.isEmpty()) {
            all.add(entry(nameOfRefused(refused), files.unconfirmedWal(), Reason.ARCHIVING, Optional.empty(), false));
        }
        all.sort(Comparator.comparing(RetainedEntry::time));
        return all;
    }

    static List<String> refusedSegments(ServerFiles files) throws IOException {
        return Files.exists(files.unconfirmedWal())
                ? new WalSegments(files.unconfirmedWal())
                        .names().stream().sorted().toList()
                : List.of();
    }

    /** Returns a name that changes with the segments, so that a request cannot delete one that the operator has not seen. */
    static String nameOfRefused(List<String> segments) {
        return "unconfirmed/" + segments.size() + "-" + segments.getLast();
    }

    private static RetainedEntry entry(
            String name, Path path, Reason reason, Optional<String> discarded, boolean isIncomplete)
            throws IOException {
        return new RetainedEntry(name, path, reason, time(path), Optional.empty(), false, discarded, isIncomplete);
    }

    private static String discarded(RetainedCopy copy) throws IOException {
        long bytes = RetainedRejoinData.bytesBelow(copy.path().resolve(RetainedRelations.RELATIONS));
        String relations = WalDescriptions.size(bytes) + " of table and index files that the rewind removed";
        return copy.hasOnlyRelations() ? relations : discardedWal(copy) + (bytes == 0 ? "" : "; also " + relations);
    }

    private static String discardedWal(RetainedCopy copy) {
        return copy.summary().map(WalDescriptions::of).orElse("WAL whose summary could not be read");
    }

    private static Instant time(Path path) throws IOException {
        Optional<Instant> named = DataDirectorySwap.timeIn(String.valueOf(path.getFileName()));
        return named.isPresent()
                ? named.get()
                : Files.getLastModifiedTime(path, LinkOption.NOFOLLOW_LINKS).toInstant();
    }
}
