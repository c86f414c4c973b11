package io.quorate.agent.os;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the server's processes in {@code /proc}. Every PostgreSQL process has the data directory as its working
 * directory and keeps the program name, even after its postmaster has died and it has been reparented. Other processes
 * in that directory, such as a user's shell, are left alone.
 *
 * <p>Directories are compared by device and inode, so symbolic links and bind mounts do not matter. A process whose
 * working directory cannot be read belongs to another user, and PostgreSQL refuses to use a data directory that another
 * user owns.
 *
 * <p>A server that was seen in the directory is still tracked after the directory has been renamed, replaced or
 * removed; see {@link LastServer}. While the directory holds data that does not belong to the cluster, only such a
 * server is considered.
 */
public final class DataDirectoryProcesses implements ServerProcesses {
    private static final Logger LOG = LoggerFactory.getLogger(DataDirectoryProcesses.class);
    private static final Path PROC = Path.of("/proc");
    private static final long RESCAN_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Path dataDirectory;
    private final LastServer last;
    private final BooleanSupplier isForeignData;
    private final ProcessLiveness liveness = new ProcessLiveness();

    /**
     * Creates a process finder that does not record the last server for the guard.
     *
     * @param dataDirectory the data directory, which may be a symbolic link and need not exist yet
     */
    public DataDirectoryProcesses(Path dataDirectory) {
        this(dataDirectory, LastServer.inMemory(), () -> false);
    }

    /**
     * Creates a process finder for the given data directory.
     *
     * @param last the record of the last server seen, shared by all objects that track the same server
     * @param isForeignData returns true if the directory currently holds foreign data. It is called on every scan, including
     *     at the lease deadline, so it must not block.
     */
    public DataDirectoryProcesses(Path dataDirectory, LastServer last, BooleanSupplier isForeignData) {
        this.dataDirectory = dataDirectory;
        this.last = last;
        this.isForeignData = isForeignData;
    }

    /**
     * Returns the process ID of the postmaster. This is almost always the last known postmaster, which takes only one
     * process to check. All processes are scanned only if that check fails.
     */
    @Override
    public Optional<Long> postmaster() {
        Optional<LiveProcess> known = lastPostmaster();
        if (known.isPresent()) {
            remember(known.get());
            return known.map(LiveProcess::pid);
        }
        List<LiveProcess> all = liveProcesses();
        Optional<LiveProcess> found = postmasterAmong(all);
        if (all.stream().allMatch(isIn(keyOf(dataDirectory)))) {
            found.ifPresent(this::remember);
        }
        return found.map(LiveProcess::pid);
    }

    private void remember(LiveProcess postmaster) {
        last.record(
                new LastServer.ServerIdentity(postmaster.pid(), postmaster.started(), postmaster.directory(), true));
    }

    @Override
    public boolean isKnownToGuards() {
        return last.isWritten();
    }

    @Override
    public Optional<String> displacedTo() {
        if (last.get()
                .filter(server -> !server.directory().equals(keyOf(dataDirectory)))
                .isEmpty()) {
            return Optional.empty();
        }
        return lastPostmaster().map(List::of).orElseGet(this::liveProcesses).stream()
                .filter(Predicate.not(isIn(keyOf(dataDirectory))))
                .findFirst()
                .map(process -> nameOfDirectory(process.pid()));
    }

    private static Predicate<LiveProcess> isIn(@Nullable String directory) {
        return process -> process.directory().equals(directory);
    }

    @Override
    public boolean isAlive(long pid) {
        return liveness.isAlive(pid);
    }

    @Override
    public Optional<CompletableFuture<?>> exitOf(long pid) {
        return ProcessHandle.of(pid)
                .filter(process -> process.parent().equals(Optional.of(ProcessHandle.current())))
                .map(ProcessHandle::onExit);
    }

    @Override
    public List<Long> all() {
        return liveProcesses().stream().map(LiveProcess::pid).toList();
    }

    @Override
    public boolean killAll(Duration deadline) {
        long start = System.nanoTime();
        boolean isInterrupted = false;
        try {
            killKnownServer();
            for (int pass = 1; !isNoneLeftAfterSignals(pass > 1, start + deadline.toNanos()); pass++) {
                if (System.nanoTime() - start >= deadline.toNanos()) {
                    return liveProcesses().isEmpty();
                }
                isInterrupted |= Thread.interrupted();
                LockSupport.parkNanos(RESCAN_NANOS);
            }
            return true;
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Signals the known server without a scan and without touching the data directory, whose disk may hang. The postmaster comes last:
     * until it exits, a guard can still find the remaining sessions as its children, should this agent stall.
     */
    private void killKnownServer() {
        try {
            lastPostmaster().ifPresent(postmaster -> {
                ProcessStatus.childrenOf(postmaster.pid()).forEach(child -> killChild(child, postmaster.pid()));
                postmaster.handle().destroyForcibly();
            });
        } catch (UncheckedIOException e) {
            LOG.atDebug().setCause(e).log("could not list the postmaster's children; scanning for them instead");
        }
    }

    /** The handle is taken before the parent is checked, so that a reused process ID is never signalled. */
    private static void killChild(long pid, long postmaster) {
        ProcessHandle.of(pid)
                .filter(handle -> ProcessStatus.of(pid)
                        .filter(status -> status.parent() == postmaster)
                        .isPresent())
                .ifPresent(ProcessHandle::destroyForcibly);
    }

    /** Killed processes need CPU time to exit, and an agent with a real-time priority would leave them none if it kept scanning. */
    private static void awaitExit(List<LiveProcess> killed, long endNanos) {
        long start = System.nanoTime();
        for (LiveProcess process : killed) {
            while (directoryOf(process.pid()) != null) {
                long now = System.nanoTime();
                if (now - start >= LONGEST_PAUSE_NANOS || now - endNanos >= 0) {
                    return;
                }
                LockSupport.parkNanos(RESCAN_NANOS);
            }
        }
    }

    /**
     * Sends SIGKILL to all server processes, and returns true if there were none.
     *
     * @param waits whether to wait for the processes to exit; false for the first pass, so that the second pass
     *     immediately finds processes that were forked in the meantime
     */
    private boolean isNoneLeftAfterSignals(boolean waits, long endNanos) {
        try {
            List<LiveProcess> found = liveProcesses();
            kill(found);
            if (waits) {
                awaitExit(found, endNanos);
            }
            return found.isEmpty();
        } catch (UncheckedIOException e) {
            // The caller retries until the deadline. The final scan after the deadline propagates the exception.
            return false;
        }
    }

    /**
     * Kills the processes, starting with the postmaster so that it cannot fork new ones. Suspending the postmaster
     * instead would require running an external program. The next scan finds any process that was forked after this
     * scan, or that could not be signalled.
     */
    private void kill(List<LiveProcess> found) {
        Optional<LiveProcess> postmaster = postmasterAmong(found);
        postmaster.ifPresent(process -> process.handle().destroyForcibly());
        for (LiveProcess process : found) {
            process.handle().destroyForcibly();
        }
    }

    private List<LiveProcess> liveProcesses() {
        Optional<LastServer.ServerIdentity> server = last.get();
        Set<String> directories = new HashSet<>();
        boolean isLeftAlone = isForeignData.getAsBoolean();
        String named = isLeftAlone ? null : keyOf(dataDirectory);
        if (named != null) {
            directories.add(named);
        }
        server.ifPresent(seen -> directories.add(seen.directory()));
        List<LiveProcess> found = directories.isEmpty() ? List.of() : liveProcessesIn(directories);
        if (server.isEmpty()) {
            return found;
        }
        String lastDirectory = server.get().directory();
        boolean isSure =
                server.get().wasSeenRunning() && (!isLeftAlone || server.get().isRunning());
        if (!isSure && !lastDirectory.equals(named)) {
            found = withoutForeignProcesses(found, lastDirectory);
        }
        if (found.stream().noneMatch(isIn(lastDirectory)) && !server.get().isRunning()) {
            last.forget(server.get());
        }
        return found;
    }

    /**
     * Keeps only orphaned backends among the processes in the last server's directory. That directory may belong to
     * another server by now, so only backends without a postmaster can be left over from the last server.
     */
    private static List<LiveProcess> withoutForeignProcesses(List<LiveProcess> found, String lastDirectory) {
        Set<Long> pids = found.stream().map(LiveProcess::pid).collect(Collectors.toSet());
        Predicate<LiveProcess> isOrphan = process -> isRenamed(process.pid()) && !pids.contains(process.parent());
        return found.stream()
                .filter(Predicate.not(isIn(lastDirectory)).or(isOrphan))
                .toList();
    }

    private static List<LiveProcess> liveProcessesIn(Set<String> directories) {
        List<LiveProcess> found = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(PROC, DataDirectoryProcesses::mayBePostgres)) {
            for (Path entry : entries) {
                liveProcess(Long.parseLong(entry.getFileName().toString()))
                        .filter(process -> directories.contains(process.directory()))
                        .ifPresent(found::add);
            }
        } catch (DirectoryIteratorException e) {
            throw new UncheckedIOException("could not list the processes in /proc", e.getCause());
        } catch (IOException e) {
            throw new UncheckedIOException("could not list the processes in /proc", e);
        }
        return found;
    }

    private static boolean mayBePostgres(Path entry) {
        String name = entry.getFileName().toString();
        return Character.isDigit(name.charAt(0)) && ProcessStatus.mayBePostgres(Long.parseLong(name));
    }

    /**
     * Returns the last known postmaster if it is still running. A backend that was mistaken for a postmaster just after
     * its fork has changed its process title by now, and is excluded.
     */
    private Optional<LiveProcess> lastPostmaster() {
        return last.get()
                .flatMap(server -> liveProcess(server.pid()).filter(process -> process.started() == server.started()))
                .filter(process -> !isRenamed(process.pid()));
    }

    /** Returns the process with this ID if it is a live PostgreSQL process that this user may inspect. */
    private static Optional<LiveProcess> liveProcess(long pid) {
        ProcessStatus status = ProcessStatus.of(pid).orElse(null);
        if (status == null || status.isDead() || !status.isPostgres()) {
            return Optional.empty();
        }
        // Get the handle before checking the directory. The handle records the start time, so it never signals a later
        // process that reuses the ID.
        ProcessHandle handle = ProcessHandle.of(pid).orElse(null);
        String directory = directoryOf(pid);
        return handle == null || directory == null
                ? Optional.empty()
                : Optional.of(new LiveProcess(pid, status.parent(), status.started(), directory, handle));
    }

    /**
     * Returns the device and inode of the process's working directory, or null if the process has exited or belongs to
     * another user.
     */
    private static @Nullable String directoryOf(long pid) {
        return directoryOf(pid, linkToDirectory(pid));
    }

    /** Takes the link as a parameter, so that a test can make its lookup fail. */
    static @Nullable String directoryOf(long pid, Path link) {
        try {
            return keyOf(link);
        } catch (UncheckedIOException e) {
            // A process that is reaped during the lookup yields ESRCH, which Java reports only through a localized
            // message.
            if (e.getCause() instanceof AccessDeniedException
                    || ProcessStatus.of(pid).filter(status -> !status.isDead()).isEmpty()) {
                return null;
            }
            throw e;
        }
    }

    private static Path linkToDirectory(long pid) {
        return PROC.resolve(Long.toString(pid)).resolve("cwd");
    }

    /** Returns the current path of the process's working directory, as the kernel reports it. */
    private static String nameOfDirectory(long pid) {
        try {
            return Files.readSymbolicLink(linkToDirectory(pid)).toString();
        } catch (IOException gone) {
            return "an unknown directory";
        }
    }

    /**
     * Returns the device and inode of the directory. Returns null if the directory does not exist, in which case no
     * server can run in it.
     */
    private static @Nullable String keyOf(Path directory) {
        try {
            return String.valueOf(
                    Files.readAttributes(directory, BasicFileAttributes.class).fileKey());
        } catch (NoSuchFileException e) {
            return null;
        } catch (IOException e) {
            throw new UncheckedIOException("could not stat directory " + directory, e);
        }
    }

    /**
     * Returns the postmaster among the given processes. A postmaster has no PostgreSQL parent and, unlike an orphaned
     * backend, has not changed its title to {@code postgres: ...}. A backend that was forked just before its postmaster
     * died is mistaken for a postmaster until it changes its title. The following check then fails and is repeated.
     */
    private Optional<LiveProcess> postmasterAmong(List<LiveProcess> processes) {
        Set<Long> pids = new HashSet<>();
        processes.forEach(process -> pids.add(process.pid()));
        Optional<Long> recorded = recordedPostmaster();
        return processes.stream()
                .filter(process -> !pids.contains(process.parent()) && !isRenamed(process.pid()))
                // An exiting backend has lost its title together with its memory.
                .filter(process -> !ProcessStatus.argumentsOf(process.pid()).isEmpty())
                .min(Comparator.comparing(process -> !recorded.equals(Optional.of(process.pid()))));
    }

    /** Returns true for a child of a postmaster, which has changed its process title. */
    static boolean isRenamed(long pid) {
        return ProcessStatus.argumentsOf(pid).stream()
                .findFirst()
                .filter(name -> name.startsWith("postgres: "))
                .isPresent();
    }

    /**
     * Returns the process ID in the first line of postmaster.pid. The file may be stale, so the ID may belong to an
     * unrelated process by now.
     */
    private Optional<Long> recordedPostmaster() {
        try {
            return LockFile.read(dataDirectory).flatMap(LockFile::pid);
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }

    /**
     * A live PostgreSQL process.
     *
     * @param directory the device and inode of its working directory; see {@link #keyOf}
     */
    private record LiveProcess(long pid, long parent, long started, String directory, ProcessHandle handle) {}
}
