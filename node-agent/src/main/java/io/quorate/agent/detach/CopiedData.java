package io.quorate.agent.detach;

import io.quorate.agent.fencing.StandingFence;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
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
 * A copy of the cluster's data, made by a tool that copies every file: it has the fence, too, and every start of it would wait for WAL for ever.
 * Idempotent.
 */
public final class CopiedData {
    private static final String START_OPTIONS = "postmaster.opts";
    private static final Pattern CONFIG = Pattern.compile("\"config_file=([^\"]+)\"");

    private final Optional<Path> own;
    private final Path copy;

    /** @param own the data directory of a node on this host, which is no copy */
    public CopiedData(Optional<Path> own, Path copy) {
        this.own = own;
        this.copy = copy.toAbsolutePath().normalize();
    }

    /** Makes an ordinary data directory of it. Returns what was done, for people to read. */
    public ActionResult<List<String>> release() {
        try {
            requireCopy();
            return ActionResult.done(takeOff());
        } catch (OperationFailed e) {
            return ActionResult.failed("release: " + e.getMessage());
        } catch (IOException | UncheckedIOException e) {
            return ActionResult.failed("release: " + e);
        }
    }

    private void requireCopy() throws IOException, OperationFailed {
        if (DataDirectoryLook.majorVersion(copy).isEmpty()) {
            throw new OperationFailed(copy + " is no data directory of PostgreSQL: it has no PG_VERSION");
        }
        if (own.filter(Files::exists).isPresent() && Files.isSameFile(own.get(), copy)) {
            throw new OperationFailed(
                    copy + " is no copy, but a node's own data: 'quorate-agent detach-data' gives them back");
        }
        if (isOfNode()) {
            throw new OperationFailed(copy + " is no copy, but the data of the node whose state is in "
                    + state().orElseThrow() + ": 'quorate-agent detach-data' gives them back");
        }
        requireOwnLinks();
        if (!new DataDirectoryProcesses(copy).all().isEmpty()) {
            throw new OperationFailed("a server runs in " + copy + ": stop it first");
        }
    }

    /** A snapshot or rsync keeps links: the copy's server would write into the node's WAL and tables. */
    private void requireOwnLinks() throws IOException, OperationFailed {
        if (own.filter(Files::exists).isEmpty()) {
            return;
        }
        Set<Path> shared = new TreeSet<>(linked(copy));
        shared.retainAll(linked(own.get()));
        if (!shared.isEmpty()) {
            throw new OperationFailed(copy + " is no whole copy: its links lead to " + shared
                    + ", where the node has its own data; copy these, too, and change the links");
        }
    }

    private static Set<Path> linked(Path data) throws IOException {
        Set<Path> places = new TreeSet<>();
        for (Path directory : List.of(data, data.resolve("pg_tblspc"))) {
            if (Files.isDirectory(directory)) {
                try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, Files::isSymbolicLink)) {
                    for (Path entry : entries) {
                        places.add(Files.exists(entry) ? entry.toRealPath() : Files.readSymbolicLink(entry));
                    }
                }
            }
        }
        return places;
    }

    /** Also where nobody knows the node's configuration: its last start names the state, and that knows these very files. */
    private boolean isOfNode() throws IOException {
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
        Matcher config =
                CONFIG.matcher(Files.exists(options) ? Files.readString(options, StandardCharsets.ISO_8859_1) : "");
        return config.find() ? Optional.ofNullable(Path.of(config.group(1)).getParent()) : Optional.empty();
    }

    private List<String> takeOff() throws IOException {
        StandingFence fence = new StandingFence(copy);
        if (!fence.isMarked()) {
            return List.of(copy + " has no fence of Quorate's: nothing was changed there");
        }
        List<String> done = new ArrayList<>();
        List<String> slots = new SlotFiles(copy, DurableFiles.ownedBy(FileOwner.of(copy))).dropNodes();
        if (!slots.isEmpty()) {
            done.add("dropped the slots that kept WAL for the nodes of the cluster: " + String.join(", ", slots));
        }
        List<Timeline> unused = new HistoryFiles(copy).removeOrphans(new Timeline(1));
        if (!unused.isEmpty()) {
            done.add("removed the empty history files of timelines " + unused);
        }
        // Of the server that was copied: PostgreSQL would take it for the copy's.
        Files.deleteIfExists(copy.resolve("postmaster.pid"));
        Files.deleteIfExists(copy.resolve(START_OPTIONS));
        fence.removeForGood();
        done.add("took the standing fence off " + copy + ": the next start is writable");
        done.add("to recover to a time, or to the latest state, set restore_command, the target, archive_mode = off and"
                + " hot_standby = off in its postgresql.conf, and create " + copy.resolve("recovery.signal")
                + " before that");
        return done;
    }
}
