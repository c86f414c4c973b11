package io.quorate.agent.feature.detach;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.DataDirectoryRules;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.DataIncarnation;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import io.quorate.agent.postgres.slots.SlotFiles;
import io.quorate.agent.postgres.wal.HistoryFiles;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Detaches a file-level copy of the cluster's data. The copy includes the standing fence, so a server started on it
 * would wait for WAL forever. The operation is idempotent.
 */
public final class CopiedData {
    private static final String START_OPTIONS = "postmaster.opts";
    private static final Pattern CONFIG = Pattern.compile("\"config_file=([^\"]+)\"");

    private final Optional<Path> own;
    private final Path copy;

    /**
     * Creates the operation for one copy.
     *
     * @param own the data directory of a node on this host, which must not be treated as a copy
     */
    public CopiedData(Optional<Path> own, Path copy) {
        this.own = own;
        this.copy = copy.toAbsolutePath().normalize();
    }

    /** Turns the copy into an ordinary data directory. Returns messages that describe what was done. */
    public ActionResult<List<String>> detach() {
        try {
            requireCopy();
            return ActionResult.done(removeFence());
        } catch (OperationFailed e) {
            return ActionResult.failed("detach: " + e.getMessage());
        } catch (IOException | UncheckedIOException e) {
            return ActionResult.failed("detach: " + e);
        }
    }

    private void requireCopy() throws IOException, OperationFailed {
        if (DataDirectoryProbe.majorVersion(copy).isEmpty()) {
            throw new OperationFailed(copy + " is not a PostgreSQL data directory: it has no PG_VERSION");
        }
        if (own.filter(Files::exists).isPresent() && Files.isSameFile(own.get(), copy)) {
            throw new OperationFailed(
                    copy + " is a node's own data directory, not a copy; use 'quorate-agent detach-data' to detach it");
        }
        if (belongsToNode()) {
            throw new OperationFailed(
                    copy + " is not a copy, but the data directory of the node whose state directory is "
                            + state().orElseThrow() + "; use 'quorate-agent detach-data' to detach it");
        }
        requireOwnLinks();
        if (!new DataDirectoryProcesses(copy).all().isEmpty()) {
            throw new OperationFailed("a server is running in " + copy + "; stop it first");
        }
    }

    /**
     * Fails if the copy shares symbolic link targets with the node. A snapshot or rsync preserves links, so the copy's
     * server would write to the node's WAL and tables.
     */
    private void requireOwnLinks() throws IOException, OperationFailed {
        if (own.filter(Files::exists).isEmpty()) {
            return;
        }
        Set<Path> shared = new TreeSet<>(linkTargets(copy));
        shared.retainAll(linkTargets(own.get()));
        if (!shared.isEmpty()) {
            throw new OperationFailed(copy + " is not a complete copy: its symbolic links point to " + shared
                    + ", which the node itself uses; copy those directories too, and update the links");
        }
    }

    private static Set<Path> linkTargets(Path data) throws IOException {
        Set<Path> targets = new TreeSet<>();
        for (Path directory : List.of(data, data.resolve("pg_tblspc"))) {
            if (Files.isDirectory(directory)) {
                try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, Files::isSymbolicLink)) {
                    for (Path entry : entries) {
                        targets.add(Files.exists(entry) ? entry.toRealPath() : Files.readSymbolicLink(entry));
                    }
                }
            }
        }
        return targets;
    }

    /**
     * Returns true if the directory is a node's own data directory. This needs no agent configuration: the options of
     * the last start name the state directory, which identifies these exact files.
     */
    private boolean belongsToNode() throws IOException {
        Optional<Path> state = state();
        if (state.isEmpty()) {
            return false;
        }
        ServerFiles files = new ServerFiles(copy, state.get());
        DurableFiles writer = DurableFiles.ownedBy(FileOwner.of(copy));
        UnfinishedRejoin rejoin = new UnfinishedRejoin(files, writer, UnfinishedRejoin.Hook.NONE);
        return new DataIncarnation(files, writer, rejoin, new Problems()).isOfThisDirectory();
    }

    private Optional<Path> state() throws IOException {
        Path options = copy.resolve(START_OPTIONS);
        Matcher config = CONFIG.matcher(
                Files.exists(options) ? SmallFiles.readString(options, StandardCharsets.ISO_8859_1) : "");
        return config.find() ? Optional.ofNullable(Path.of(config.group(1)).getParent()) : Optional.empty();
    }

    private List<String> removeFence() throws IOException {
        StandingFence fence = new StandingFence(copy);
        if (!fence.isMarked()) {
            return List.of(copy + " has no Quorate fence; nothing was changed");
        }
        List<String> done = new ArrayList<>();
        List<String> slots = new SlotFiles(copy, DurableFiles.ownedBy(FileOwner.of(copy))).dropNodeSlots();
        if (!slots.isEmpty()) {
            done.add("dropped the replication slots that retained WAL for the cluster's nodes: "
                    + String.join(", ", slots));
        }
        List<Timeline> unused = new HistoryFiles(copy).removeOrphans(new Timeline(1));
        if (!unused.isEmpty()) {
            done.add("removed the empty history files of timelines " + unused);
        }
        // These files belong to the original server, and PostgreSQL would mistake them for the copy's.
        Files.deleteIfExists(copy.resolve("postmaster.pid"));
        Files.deleteIfExists(copy.resolve(START_OPTIONS));
        fence.removePermanently();
        done.add("removed the standing fence from " + copy + "; the next start accepts writes");
        if (!DataDirectoryRules.isGenerated(copy.resolve(DataDirectoryRules.NAME))) {
            done.add(
                    "warning: the copy's pg_hba.conf may accept clients that the cluster rejects; compare it with 'clusterctl settings show' and pg_hba.user.conf before you start the server");
        }
        done.add(
                "for point-in-time recovery, or recovery to the latest state, set restore_command, the recovery target, archive_mode = off and"
                        + " hot_standby = off in the copy's postgresql.conf, and create "
                        + copy.resolve("recovery.signal") + " before starting it");
        return List.copyOf(done);
    }
}
