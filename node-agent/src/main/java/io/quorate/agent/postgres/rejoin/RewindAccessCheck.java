package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.rewind.FileInaccessible;
import io.quorate.agent.postgres.rewind.RewindState;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a file that pg_rewind could not read on the source or write on this node. pg_rewind would notice it only after
 * it has begun to change the data directory. Every relation file counts, because which of them it copies is not known yet.
 */
final class RewindAccessCheck {
    private static final Logger LOG = LoggerFactory.getLogger(RewindAccessCheck.class);

    /** Matches the paths that pg_rewind does not copy, and removes from its target ({@code filemap.c}). */
    private static final Pattern SKIPPED = Pattern.compile(
            "^pg_(dynshmem|notify|replslot|serial|snapshots|stat_tmp|subtrans)/|/pgsql_tmp|(^|/)(pg_internal[.]init[^/]*"
                    + "|(postgresql[.]auto[.]conf|current_logfiles)[.]tmp|backup_label|backup_manifest|tablespace_map"
                    + "|postmaster[.](pid|opts)|[.]DS_Store)$");

    /** Opens a file without reading from it. The result is never true, and is null if the file has vanished. */
    private static final String OPEN = "length(pg_read_binary_file(path || name, 0, 0, true)) > 0";

    /**
     * Lists every directory and opens every file, with the functions that pg_rewind itself calls. A relation file is
     * recognized by its name, which halves the system calls. Before version 15, pg_rewind does not open empty files.
     */
    private static final String OPEN_ALL =
            "WITH RECURSIVE directories (path, has_relations) AS (SELECT '', false UNION ALL"
                    + " SELECT path || name || '/', path || name ~ '^(global|(base|pg_tblspc/[0-9]+/[^/]+)/[0-9]+)$'"
                    + " FROM directories, pg_ls_dir('./' || path, true, false) AS names(name)"
                    + " WHERE CASE WHEN has_relations AND ltrim(name, '0123456789.') IN ('', '_fsm', '_vm') THEN "
                    + OPEN
                    + " ELSE (SELECT CASE WHEN isdir THEN true WHEN path || name !~ ?"
                    + " AND (size > 0 OR current_setting('server_version_num')::int >= 150000) THEN " + OPEN + " END"
                    + " FROM pg_stat_file(path || name, true)) END) SELECT count(*)::text FROM directories";

    /** The SQLSTATEs insufficient_privilege and io_error. */
    private static final Set<String> UNREADABLE = Set.of("42501", "58030");

    /** Prints each path after a letter: c for a closed directory, and d or f for a read-only directory or file. */
    private static final List<String> FIND =
            List.of(("-ignore_readdir_race -type d ( ! -readable -o ! -executable ) -printf c%p\\n -prune"
                            + " -o ( -type d -o -type f ) ! -writable -printf %y%p\\n")
                    .split(" ", -1));

    private final ServerContext context;
    private final Upstream upstream;
    private final Deadline deadline;
    private final Path data;

    RewindAccessCheck(ServerContext context, Upstream upstream, Deadline deadline) {
        this.context = context;
        this.upstream = upstream;
        this.deadline = deadline;
        this.data = context.files().data();
    }

    /**
     * Checks both data directories, unless pg_rewind has already finished. The caller must have checked the role's
     * privileges, because their lack has the same SQLSTATE as an unreadable file.
     *
     * @throws FileInaccessible if there is such a file. If that is unknown, pg_rewind is left to find out
     */
    void run() throws IOException, OperationFailed {
        if (context.rejoin()
                .resumeState()
                .flatMap(RewindState::parse)
                .filter(state -> state.stage() == RewindState.Stage.RECOVERING)
                .isPresent()) {
            return;
        }
        // Both halves take a time that is proportional to the number of files, so they run in parallel.
        FutureTask<Queue<String>> restricted = new FutureTask<>(this::findRestricted);
        DaemonThreads.create("rewind-access", restricted).start();
        try (ServerSession session = new RejoinSource(context, upstream, deadline).open()) {
            requireReadable(session);
            for (String line : restricted.get()) {
                requireUnneeded(line.charAt(0), Path.of(line.substring(1)), session);
            }
        } catch (SQLException | ExecutionException e) {
            LOG.atWarn().log("could not check whether pg_rewind can access all files: {}", FailureText.of(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new OperationNotStarted("interrupted");
        } finally {
            restricted.cancel(true);
        }
    }

    private void requireReadable(ServerSession source) throws SQLException, FileInaccessible {
        source.setTimeouts(deadline, true);
        // Compiling the query would take longer than running it.
        source.execute("SET jit = off");
        try {
            var _ = source.text(OPEN_ALL, SKIPPED.pattern());
        } catch (SQLException e) {
            if (UNREADABLE.contains(String.valueOf(e.getSQLState()))) {
                throw new FileInaccessible("pg_rewind cannot read the data directory on " + upstream.node() + ": "
                        + FailureText.of(e).replaceFirst("^\\S+: ", ""));
            }
            throw e;
        }
    }

    /** Runs find as PostgreSQL's user. Like pg_rewind, it follows only the links to the WAL and the tablespaces. */
    private Queue<String> findRestricted() throws IOException, OperationFailed, InterruptedException {
        List<String> command = new ArrayList<>(List.of("find", "-H", data.toString()));
        Path tablespaces = data.resolve("pg_tblspc");
        // find reports an unreadable pg_tblspc itself.
        try (Stream<Path> links = Files.isReadable(tablespaces) ? Files.list(tablespaces) : Stream.empty()) {
            Stream.concat(links, Stream.of(context.files().wal()))
                    .filter(link -> Files.isSymbolicLink(link) && !Files.notExists(link))
                    .forEach(link -> command.add(link.toString()));
        }
        command.addAll(FIND);
        Queue<String> found = new ConcurrentLinkedQueue<>();
        ProgramRun run = context.programs().runExternal(command, deadline, line -> {
            if (line.startsWith(data.toString(), 1)) {
                found.add(line);
            }
        });
        // find also fails on a closed directory that it has reported.
        if (!(run.isSuccess() && run.isReadToEnd()) && found.stream().noneMatch(line -> line.startsWith("c"))) {
            throw new OperationFailed("find " + run.summary());
        }
        return found;
    }

    /** Accepts a read-only file that pg_rewind only removes, and a read-only directory whose entries stay the same. */
    private void requireUnneeded(char kind, Path file, ServerSession source)
            throws IOException, SQLException, FileInaccessible {
        String path = data.relativize(file).toString();
        boolean isNeeded = !Files.notExists(file)
                && switch (kind) {
                    case 'f' ->
                        isCopied(path) && source.isTrue("SELECT (pg_stat_file(?, true)).size IS NOT NULL", path);
                    case 'd' -> hasOtherEntries(path, source);
                    default -> true;
                };
        if (isNeeded) {
            throw new FileInaccessible("pg_rewind cannot change the data directory on "
                    + context.settings().node() + ": \"" + file + "\": Permission denied");
        }
    }

    private boolean hasOtherEntries(String directory, ServerSession source) throws IOException, SQLException {
        Set<String> theirs = new HashSet<>();
        source.visitRows(
                "SELECT pg_ls_dir(?, true, false)",
                row -> {
                    theirs.add(Path.of(directory, row.get(0).orElseThrow()).toString());
                    return true;
                },
                "./" + directory);
        theirs.removeIf(path -> !isCopied(path));
        try (Stream<Path> ours = Files.list(data.resolve(directory))) {
            return ours.anyMatch(entry -> !theirs.remove(data.relativize(entry).toString())) || !theirs.isEmpty();
        }
    }

    private static boolean isCopied(String path) {
        return !SKIPPED.matcher(path).find();
    }
}
