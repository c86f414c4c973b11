package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.core.observation.RelationPath;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.rejoin.RelationNames.RelationFile;
import io.quorate.agent.postgres.rewind.CloneRequired;
import io.quorate.agent.postgres.rewind.WalFiles;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retains the relation data that one rewind removes. All attempts of that rewind add to the same directories, and never
 * replace a file, because an interrupted pg_rewind may have changed the original.
 *
 * <p>Data that the source has lost is an item of its own, which no version of the agent removes by itself. All other data
 * is stored with the saved WAL, and expires with it. {@link UndecidedRelations} may later move or delete that data.
 */
final class RetainedRelations {
    static final String LIST = "files.txt";

    private static final Logger LOG = LoggerFactory.getLogger(RetainedRelations.class);
    static final String RELATIONS = "relations";

    private final ServerContext context;
    private final RetainedRejoinData retained;
    private final String missingSuffix;
    private final Path expiring;

    /** The space that copies leave free, because they must not fill the volume of the state directory. */
    private final long spareBytes;

    private final Set<Path> unsynced = new HashSet<>();

    /**
     * A file that is longer on this node than on the source.
     *
     * @param sourceBytes negative if the source does not have the file
     */
    record LongerFile(RelationPath path, long sourceBytes, long localBytes) {
        boolean isWholeFile() {
            return sourceBytes < 0;
        }

        long from() {
            return Math.max(0, sourceBytes);
        }

        long bytes() {
            return localBytes - from();
        }
    }

    RetainedRelations(ServerContext context, long system, WalPosition fork) throws IOException {
        this.context = context;
        this.retained = RetainedRejoinData.of(context);
        this.spareBytes = free() / 2;
        String rewind =
                fork.timeline().number() + "-" + Long.toHexString(fork.lsn().value());
        this.missingSuffix = RetainedRejoinData.MISSING + rewind;
        String withoutWal = RetainedRejoinData.WITHOUT_WAL + rewind;
        this.expiring = retained.copies().stream()
                .filter(copy -> copy.name().endsWith(withoutWal)
                        || (copy.holdsWal()
                                && copy.summary()
                                        .filter(summary ->
                                                summary.divergence().fork().equals(fork)
                                                        && summary.systemIdentifier()
                                                                .equals(Long.toUnsignedString(system)))
                                        .isPresent()))
                .map(RetainedRejoinData.RetainedCopy::path)
                .findFirst()
                .orElseGet(() -> newItem(withoutWal));
    }

    private Path newItem(String suffix) {
        return context.files().divergent().resolve(DataDirectorySwap.timestamp() + suffix);
    }

    /**
     * Retains whole files, regardless of the quota.
     *
     * @throws CloneRequired if they do not fit, because a clone retains the whole data directory
     */
    void keepMissing(List<Suspect> lost) throws IOException, OperationFailed {
        if (lost.isEmpty()) {
            return;
        }
        Path item = report(lost);
        List<LongerFile> files = lost.stream().map(Suspect::file).toList();
        for (LongerFile file : files) {
            keepWhole(file.path().text(), item, file.isWholeFile());
        }
        for (String name : databaseFiles(context.files().data(), files)) {
            keepWhole(name, item, false);
        }
        sync();
    }

    /** Returns the other files that a database is unusable without, if catalogs are missing and so its whole directory may be. */
    private static List<String> databaseFiles(Path root, List<LongerFile> files) throws IOException {
        List<String> names = new ArrayList<>();
        for (String directory : files.stream()
                .filter(file ->
                        file.isWholeFile() && RelationFile.of(file.path()).isCreatedByInitdb())
                .map(file -> file.path().directory())
                .distinct()
                .toList()) {
            try (DirectoryStream<Path> others =
                    Files.newDirectoryStream(root.resolve(directory), "{PG_VERSION,pg_filenode.map,*_init}")) {
                others.forEach(other -> names.add(directory + "/" + other.getFileName()));
            }
        }
        return names;
    }

    /** Returns the copies under the quota that belong to the suspects. */
    private List<Path> expiringCopies(List<Suspect> suspects) throws IOException {
        List<LongerFile> files =
                suspects.stream().map(Suspect::file).filter(this::hasExpiring).toList();
        Path root = expiring.resolve(RELATIONS);
        return Stream.concat(
                        files.stream().map(this::expiringPath),
                        databaseFiles(root, files).stream().map(root::resolve))
                .toList();
    }

    /** Moves data that was retained under the quota to the item with the data that the source has lost. */
    void moveToMissing(List<Suspect> lost) throws IOException {
        if (lost.isEmpty()) {
            return;
        }
        Path item = report(lost);
        for (Path from : expiringCopies(lost)) {
            Path to = item.resolve(expiring.relativize(from));
            if (Files.notExists(to)) {
                context.writer().makeDirectory(to.resolveSibling(""));
                context.writer().rename(from, to);
            }
        }
    }

    /** Lists the lost data in its item, which it returns, and lets the operator and both nodes know. */
    private Path report(List<Suspect> lost) throws IOException {
        Path item = retained.missingOnSource().stream()
                .filter(path -> path.toString().endsWith(missingSuffix))
                .findFirst()
                .orElseGet(() -> newItem(missingSuffix));
        context.writer().makeDirectory(item);
        Set<String> list = new LinkedHashSet<>(
                StateFile.skipDamagedLines(item.resolve(LIST), StandardCharsets.UTF_8, Optional::of));
        for (Suspect suspect : lost) {
            MissingData gap = suspect.gap();
            list.add(suspect.describe());
            context.problems().announce(gap);
            context.problems()
                    .announce(
                            new MissingData(context.settings().node(), gap.path(), gap.offset(), gap.unchangedSince()));
        }
        context.writer().write(item.resolve(LIST), String.join("\n", list) + "\n");
        RetainedDataReport.of(context).refresh();
        LOG.atError()
                .addKeyValue("operation", "rewind")
                .log(
                        "{} has lost data of {} relation files, which are retained in {}",
                        lost.get(0).gap().node(),
                        lost.size(),
                        item);
        return item;
    }

    private void keepWhole(String name, Path item, boolean mayLink) throws IOException, OperationFailed {
        if (!keep(name, item.resolve(RELATIONS).resolve(name), 0, mayLink)) {
            throw new CloneRequired("cannot rewind: the primary has lost data of " + name
                    + ", and there is not enough disk space to retain it in " + item
                    + ". This node will be cloned, which retains the whole data directory");
        }
    }

    Path expiringItem() {
        return expiring;
    }

    void deleteExpiring(List<Suspect> removed) throws IOException {
        for (Path copy : expiringCopies(removed)) {
            Files.deleteIfExists(copy);
        }
    }

    boolean hasExpiring(LongerFile file) {
        return Files.exists(expiringPath(file));
    }

    private Path expiringPath(LongerFile file) {
        return expiring.resolve(RELATIONS).resolve(file.path() + (file.from() == 0 ? "" : ".from-" + file.from()));
    }

    /**
     * Retains what fits in the unused quota and in half of the free space, so that a large table neither displaces
     * saved WAL nor prevents the rewind.
     *
     * @param walBytes the space that pg_rewind still needs for the source's WAL
     */
    void keepExpiring(List<LongerFile> files, long walBytes) throws IOException {
        long used = 0;
        for (RetainedRejoinData.RetainedCopy copy : retained.copies()) {
            used += copy.bytes();
        }
        long budget =
                Math.min(retained.quota() - used, (free() - walBytes) / 2 - RetainedRejoinData.bytesBelow(expiring));
        for (LongerFile file : files.stream()
                .sorted(Comparator.comparingLong(LongerFile::bytes))
                .toList()) {
            long bytes = hasExpiring(file) ? 0 : file.bytes();
            if (bytes <= budget && keep(file.path().text(), expiringPath(file), file.from(), file.isWholeFile())) {
                budget -= bytes;
            }
        }
        for (String name : databaseFiles(context.files().data(), files)) {
            var _ = keep(name, expiring.resolve(RELATIONS).resolve(name), 0, false);
        }
        sync();
    }

    /**
     * Retains a file from the given offset on. Returns false if there is not enough disk space.
     *
     * @param mayLink true if pg_rewind unlinks the file; it changes all other files in place
     */
    private boolean keep(String name, Path to, long offset, boolean mayLink) throws IOException {
        Path from = context.files().data().resolve(name);
        Path directory = to.resolveSibling("");
        context.writer().makeDirectory(directory);
        unsynced.add(directory);
        if (Files.exists(to) && (mayLink || !Files.isSameFile(from, to))) {
            return true;
        }
        if (mayLink) {
            try {
                Files.createLink(to, from);
                // A shutdown in recovery need not flush the file, and pg_rewind flushes only the files that remain.
                WalFiles.sync(to);
                return true;
            } catch (FileSystemException otherVolume) {
                LOG.atDebug().setCause(otherVolume).log("could not link {}, copying it", from);
            }
        }
        if (free() - spareBytes < Files.size(from) - offset) {
            return false;
        }
        Path part = to.resolveSibling("copy.part");
        try (InputStream in = Files.newInputStream(from)) {
            in.skipNBytes(offset);
            Files.copy(in, part, StandardCopyOption.REPLACE_EXISTING);
            Files.setPosixFilePermissions(part, Files.getPosixFilePermissions(from));
            Files.setOwner(part, Files.getOwner(from));
            WalFiles.sync(part);
            Files.move(part, to, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(part);
        }
        return true;
    }

    private long free() throws IOException {
        return DiskSpaceCheck.free(context.files().state(), context.settings().reserved());
    }

    private void sync() throws IOException {
        for (Path directory : unsynced) {
            DurableFiles.syncDirectory(directory);
        }
        unsynced.clear();
    }
}
