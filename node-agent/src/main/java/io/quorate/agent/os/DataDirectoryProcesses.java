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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the processes in {@code /proc}: every PostgreSQL process works in its data directory and keeps the program's name, also when
 * its postmaster has died and left it to somebody else. Others in that directory, such as a person's shell, are not touched.
 *
 * <p>Directories are compared by device and inode, so that symbolic links and bind mounts do not matter. A process whose working
 * directory may not be read belongs to another user, and PostgreSQL refuses a data directory that is not its own user's.
 *
 * <p>A server that was seen in the directory stays its server when another directory, or none, has taken the name: see {@link LastServer}.
 * Only such servers count while the directory holds what is not the cluster's.
 */
public final class DataDirectoryProcesses implements ServerProcesses {
    private static final Logger LOG = LoggerFactory.getLogger(DataDirectoryProcesses.class);
    private static final Path PROC = Path.of("/proc");
    private static final long RESCAN_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Path dataDirectory;
    private final LastServer last;
    private final BooleanSupplier isOthers;
    private final LifeWatch life = new LifeWatch();

    /** @param dataDirectory may be a symbolic link, and need not exist yet */
    public DataDirectoryProcesses(Path dataDirectory) {
        this(dataDirectory, LastServer.unwritten(), () -> false);
    }

    /**
     * @param last who looks for the same server shares it
     * @param isOthers whether what has the directory's name now is somebody else's. Asked at each look, also at a lease's deadline: it waits
     *     for nothing
     */
    public DataDirectoryProcesses(Path dataDirectory, LastServer last, BooleanSupplier isOthers) {
        this.dataDirectory = dataDirectory;
        this.last = last;
        this.isOthers = isOthers;
    }

    /** Almost always the last one, which a look at one process shows; the others are asked only when it is not. */
    @Override
    public Optional<Long> postmaster() {
        Optional<Living> known = lastPostmaster();
        if (known.isPresent()) {
            remember(known.get());
            return known.map(Living::pid);
        }
        List<Living> all = living();
        Optional<Living> found = postmasterAmong(all);
        if (all.stream().allMatch(isIn(keyOf(dataDirectory)))) {
            found.ifPresent(this::remember);
        }
        return found.map(Living::pid);
    }

    private void remember(Living postmaster) {
        last.saw(new LastServer.Seen(postmaster.pid(), postmaster.started(), postmaster.directory(), true));
    }

    @Override
    public boolean isKnownToGuards() {
        return last.isWritten();
    }

    @Override
    public Optional<String> displacedTo() {
        if (last.get().isEmpty()) {
            return Optional.empty();
        }
        return lastPostmaster().map(List::of).orElseGet(this::living).stream()
                .filter(Predicate.not(isIn(keyOf(dataDirectory))))
                .findFirst()
                .map(process -> nameOfDirectory(process.pid()));
    }

    private static Predicate<Living> isIn(@Nullable String directory) {
        return process -> process.directory().equals(directory);
    }

    @Override
    public boolean isAlive(long pid) {
        return life.isAlive(pid);
    }

    @Override
    public List<Long> all() {
        return living().stream().map(Living::pid).toList();
    }

    @Override
    public boolean endAll(Duration deadline) {
        long start = System.nanoTime();
        boolean isInterrupted = false;
        try {
            killKnownServer();
            for (int pass = 1; !isNoneLeftAfterSignals(pass > 1, start + deadline.toNanos()); pass++) {
                if (System.nanoTime() - start >= deadline.toNanos()) {
                    return living().isEmpty();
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
        } catch (UncheckedIOException notKnown) {
            LOG.atDebug().setCause(notKnown).log("could not list the postmaster's children; scanning for them instead");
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
    private static void awaitExit(List<Living> killed, long endNanos) {
        long start = System.nanoTime();
        for (Living process : killed) {
            while (directoryOf(process.pid()) != null) {
                long now = System.nanoTime();
                if (now - start >= LONGEST_PAUSE_NANOS || now - endNanos >= 0) {
                    return;
                }
                LockSupport.parkNanos(RESCAN_NANOS);
            }
        }
    }

    /** @param waits false for the first pass, so that the second one finds at once what was forked meanwhile */
    private boolean isNoneLeftAfterSignals(boolean waits, long endNanos) {
        try {
            List<Living> found = living();
            kill(found);
            if (waits) {
                awaitExit(found, endNanos);
            }
            return found.isEmpty();
        } catch (UncheckedIOException notKnown) {
            // Tried again until the deadline; the last look, after it, throws for the caller to see.
            return false;
        }
    }

    /**
     * The postmaster first: a dead one starts no more, and needs no program to be run, as stopping it would. What it started since
     * the scan is found by the next one. A refused signal shows by the process being found again.
     */
    private void kill(List<Living> found) {
        Optional<Living> postmaster = postmasterAmong(found);
        postmaster.ifPresent(process -> process.handle().destroyForcibly());
        for (Living process : found) {
            process.handle().destroyForcibly();
        }
    }

    private List<Living> living() {
        Optional<LastServer.Seen> server = last.get();
        Set<String> directories = new HashSet<>();
        boolean isLeftAlone = isOthers.getAsBoolean();
        String named = isLeftAlone ? null : keyOf(dataDirectory);
        if (named != null) {
            directories.add(named);
        }
        server.ifPresent(seen -> directories.add(seen.directory()));
        List<Living> found = directories.isEmpty() ? List.of() : livingIn(directories);
        if (server.isEmpty()) {
            return found;
        }
        String lastDirectory = server.get().directory();
        boolean isSure =
                server.get().isWitnessed() && (!isLeftAlone || server.get().isRunning());
        if (!isSure && !lastDirectory.equals(named)) {
            found = withoutStrangers(found, lastDirectory);
        }
        if (found.stream().noneMatch(isIn(lastDirectory)) && !server.get().isRunning()) {
            last.forget(server.get());
        }
        return found;
    }

    /** The last server's directory may be somebody else's by now: only sessions without a postmaster can be its own. */
    private static List<Living> withoutStrangers(List<Living> found, String lastDirectory) {
        Set<Long> pids = found.stream().map(Living::pid).collect(Collectors.toSet());
        Predicate<Living> isOrphan = process -> isRenamed(process.pid()) && !pids.contains(process.parent());
        return found.stream()
                .filter(Predicate.not(isIn(lastDirectory)).or(isOrphan))
                .toList();
    }

    private static List<Living> livingIn(Set<String> directories) {
        List<Living> found = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(PROC, "[0-9]*")) {
            for (Path entry : entries) {
                livingAt(Long.parseLong(entry.getFileName().toString()))
                        .filter(process -> directories.contains(process.directory()))
                        .ifPresent(found::add);
            }
        } catch (DirectoryIteratorException e) {
            throw new UncheckedIOException("cannot list the processes in /proc", e.getCause());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot list the processes in /proc", e);
        }
        return found;
    }

    /** A session that was taken for one in its first moment has renamed itself since. */
    private Optional<Living> lastPostmaster() {
        return last.get()
                .flatMap(server -> livingAt(server.pid()).filter(process -> process.started() == server.started()))
                .filter(process -> !isRenamed(process.pid()));
    }

    /** If it is PostgreSQL's, and of a user whose processes may be looked at. */
    private static Optional<Living> livingAt(long pid) {
        ProcessStatus status = ProcessStatus.of(pid).orElse(null);
        if (status == null || status.isDead() || !status.isPostgres()) {
            return Optional.empty();
        }
        // Taken before the check of the directory: the handle knows the start time and signals no later owner of a
        // recycled pid.
        ProcessHandle handle = ProcessHandle.of(pid).orElse(null);
        String directory = directoryOf(pid);
        return handle == null || directory == null
                ? Optional.empty()
                : Optional.of(new Living(pid, status.parent(), status.started(), directory, handle));
    }

    /** Null when it has ended, or is another user's. */
    private static @Nullable String directoryOf(long pid) {
        try {
            return keyOf(linkToDirectory(pid));
        } catch (UncheckedIOException e) {
            if (e.getCause() instanceof AccessDeniedException) {
                return null;
            }
            throw e;
        }
    }

    private static Path linkToDirectory(long pid) {
        return PROC.resolve(Long.toString(pid)).resolve("cwd");
    }

    /** As the system tells it now. */
    private static String nameOfDirectory(long pid) {
        try {
            return Files.readSymbolicLink(linkToDirectory(pid)).toString();
        } catch (IOException gone) {
            return "a directory that is not known any more";
        }
    }

    /** Device and inode. Null when there is no such directory, and so no server in it. */
    private static @Nullable String keyOf(Path directory) {
        try {
            return String.valueOf(
                    Files.readAttributes(directory, BasicFileAttributes.class).fileKey());
        } catch (NoSuchFileException e) {
            return null;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot look at the directory " + directory, e);
        }
    }

    /**
     * A postmaster has no PostgreSQL parent, and unlike an orphaned backend it did not rename itself {@code postgres: ...}. A backend that
     * was forked just before its postmaster died counts as one for the moment until it has: the look after it fails, and is repeated.
     */
    private Optional<Living> postmasterAmong(List<Living> processes) {
        Set<Long> pids = new HashSet<>();
        processes.forEach(process -> pids.add(process.pid()));
        Optional<Long> recorded = recordedPostmaster();
        return processes.stream()
                .filter(process -> !pids.contains(process.parent()) && !isRenamed(process.pid()))
                .min(Comparator.comparing(process -> !recorded.equals(Optional.of(process.pid()))));
    }

    private static boolean isRenamed(long pid) {
        return ProcessStatus.argumentsOf(pid).stream()
                .findFirst()
                .filter(name -> name.startsWith("postgres: "))
                .isPresent();
    }

    /** First line of postmaster.pid, which may be stale: its pid may by now belong to anybody. */
    private Optional<Long> recordedPostmaster() {
        try {
            return LockFile.read(dataDirectory).flatMap(LockFile::pid);
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }

    /** @param directory see {@link #keyOf} */
    private record Living(long pid, long parent, long started, String directory, ProcessHandle handle) {}
}
