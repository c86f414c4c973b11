package io.quorate.agent.postgres.standbyupgrade;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ReplacedAutoConfig;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.format.ControlFile;
import io.quorate.agent.postgres.rejoin.CloneLayout;
import io.quorate.agent.postgres.rejoin.CloneRun;
import io.quorate.agent.postgres.rejoin.DataDirectorySwap;
import io.quorate.agent.postgres.rejoin.IncompleteClone;
import io.quorate.agent.postgres.rejoin.LinkedDirectories;
import io.quorate.agent.postgres.slots.SlotCopies;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.DatabaseReplacement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Upgrades a standby without copying its tables, like the rsync procedure in the manual of pg_upgrade ("Upgrade streaming
 * replication and log-shipping standby servers"). It is tried before a clone, and so only after the Raft log has accepted
 * the new data and the new primary is up.
 */
public final class StandbyUpgrade {
    private static final Logger LOG = LoggerFactory.getLogger(StandbyUpgrade.class);
    private static final Duration STALL = Duration.ofMinutes(5);

    private final ServerContext context;
    private final CloneRun.OwnershipCheck ownership;
    private volatile Optional<ImageSource> source = Optional.empty();

    public StandbyUpgrade(ServerContext context, CloneRun.OwnershipCheck ownership) {
        this.context = context;
        this.ownership = ownership;
    }

    /** Supplies the connections to the other agents, which are opened later than the local server. */
    public void fetchFrom(ImageSource peers) {
        source = Optional.of(peers);
    }

    /** Returns the image that this node offers to the others if it has run pg_upgrade. */
    public StandbyImage ownImage() {
        return new StandbyImage(context);
    }

    /** Returns true if this standby has been upgraded, and false if it must be cloned. */
    public boolean tryUpgrade(Upstream upstream) throws IOException, InterruptedException {
        Optional<DatabaseReplacement> replacement = source.flatMap(ImageSource::lastReplacement);
        if (replacement.isEmpty()) {
            return false;
        }
        LinkedDataSwap swap = new LinkedDataSwap(context, replacement.get().after());
        try {
            if (!swap.isUnderWay()) {
                if (!hasOldData(replacement.get()) || !build(replacement.get())) {
                    return false;
                }
                ownership.check();
                swap.begin();
            }
            swap.finish();
        } catch (IOException | OperationFailed e) {
            if (Thread.interrupted()) {
                // An interrupt also makes file operations fail, but is no reason for a clone.
                throw new InterruptedException(e.toString());
            }
            reportFailure(e);
            swap.abandon();
            new IncompleteClone(context).removeIfAbandoned();
            return false;
        }
        new SlotCopies(context).stage(upstream, Deadline.in(STALL));
        return true;
    }

    /**
     * Completes or abandons an interrupted swap. Call it before a clone that does not follow {@link #tryUpgrade}: a clone
     * removes the swap's new directory, and after a crash the swap would be resumed with the remaining files.
     */
    public void finishInterruptedSwap(Upstream upstream) throws IOException, InterruptedException {
        Optional<DatabaseReplacement> replacement = source.flatMap(ImageSource::lastReplacement);
        if (replacement.isPresent()
                && new LinkedDataSwap(context, replacement.get().after()).isUnderWay()) {
            var _ = tryUpgrade(upstream);
        }
    }

    private boolean hasOldData(DatabaseReplacement replacement) {
        return !context.rejoin().isUnderWay()
                && DataDirectoryProbe.systemIdentifier(context.files()).equals(Optional.of(replacement.before()))
                && DataDirectoryProbe.majorVersion(context.files().data())
                        .filter(version -> version < replacement.majorVersion())
                        .isPresent();
    }

    /** Builds the new data next to the old. Returns false if the primary was upgraded without an image. */
    private boolean build(DatabaseReplacement replacement) throws IOException, OperationFailed, InterruptedException {
        Optional<byte[]> firstPart = source.orElseThrow().read(replacement, 0);
        if (firstPart.isEmpty()) {
            return false;
        }
        Path fresh = context.files().cloning();
        try (Problems.ProgressNote note = context.problems().progressOf("standby upgrade");
                ImageDownload download =
                        new ImageDownload(source.orElseThrow(), replacement, firstPart.get(), note::show)) {
            ImageUnpacker image = new ImageUnpacker(
                    download,
                    context.files().data(),
                    fresh,
                    new SpaceLimit(context.settings().reserved()));
            ImageHeader header = image.header();
            if (header.before() != replacement.before() || header.after() != replacement.after()) {
                throw new OperationFailed(
                        "the standby image on " + replacement.holder() + " belongs to another upgrade");
            }
            PostgresPrograms later = context.programs().forMajorVersion(replacement.majorVersion(), Deadline.in(STALL));
            new DataDirectorySwap(context).requireRenamable();
            ControlData control = FinalReplay.stopAt(context, header.checkpoint());
            createDirectories(header, fresh);
            long linked = image.unpack(control.pageBytes());
            requireSameChecksums(control, fresh.resolve(ImageUnpacker.PENDING_CONTROL));
            new WalSegments(fresh.resolve(ServerFiles.WAL)).markArchived(context.writer());
            new ManagedFiles(context).cleanAutoConfig(fresh);
            ReplacedAutoConfig.of(context, context.files().data()).report(fresh, "upgrade");
            var _ = later.output(
                    "initdb", List.of("--sync-only", "--pgdata=" + fresh), Deadline.afterIdleProgram(STALL));
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .log(
                            "upgrading this standby to PostgreSQL {} without a clone: received {} bytes, linked {} bytes",
                            replacement.majorVersion(),
                            download.received(),
                            linked);
            return true;
        }
    }

    /** The primary's control file will apply to this standby's own pages, and pg_checksums changes only one node. */
    private static void requireSameChecksums(ControlData own, Path primaryControl) throws IOException, OperationFailed {
        boolean ofPrimary = ControlFile.hasChecksums(SmallFiles.readAllBytes(primaryControl))
                .orElseThrow(() -> new IOException("pg_control in the standby image is truncated"));
        if (own.hasChecksums() != ofPrimary) {
            throw new OperationFailed(checksumDifference(own.hasChecksums()));
        }
    }

    public static String checksumDifference(boolean hasChecksums) {
        return "data checksums are " + (hasChecksums ? "enabled" : "disabled")
                + " on this standby, but not on the primary";
    }

    /** Creates the layout of a clone in this node's own tablespace locations, because a hard link cannot leave its volume. */
    private void createDirectories(ImageHeader header, Path fresh) throws IOException, OperationFailed {
        Path oldLinks = context.files().data().resolve(ImageFormat.TABLESPACES);
        Map<String, String> locations = new TreeMap<>();
        for (Map.Entry<String, String> oids : header.tablespaces().entrySet()) {
            Path link = oldLinks.resolve(oids.getValue());
            if (!Files.isSymbolicLink(link)) {
                throw new OperationFailed("the tablespace link " + link + " is missing");
            }
            locations.put(oids.getKey(), LinkedDirectories.destination(link).toString());
        }
        CloneLayout layout = CloneLayout.of(context, locations.values());
        new IncompleteClone(context).begin(layout);
        Path links = fresh.resolve(ImageFormat.TABLESPACES);
        context.writer().makeDirectory(links);
        Files.setPosixFilePermissions(
                fresh, Files.getPosixFilePermissions(context.files().data()));
        new StandingFence(fresh).restore();
        if (layout.wal().isPresent()) {
            Files.createSymbolicLink(
                    fresh.resolve(ServerFiles.WAL), layout.wal().get());
        }
        for (Map.Entry<String, String> location : locations.entrySet()) {
            Files.createSymbolicLink(
                    links.resolve(location.getKey()),
                    Objects.requireNonNull(layout.tablespaces().get(location.getValue())));
        }
    }

    private void reportFailure(Exception failure) {
        boolean hasOwnMessage = failure instanceof OperationFailed || failure.getClass() == IOException.class;
        String text = "could not keep this standby's data in the major upgrade, so it is cloned: "
                + (hasOwnMessage ? failure.getMessage() : failure.toString());
        LOG.atWarn().addKeyValue("node", context.settings().node()).log("{}", text);
        context.problems().noteTemporarily(ProblemCode.STANDBY_NOT_KEPT.remark(text));
    }
}
