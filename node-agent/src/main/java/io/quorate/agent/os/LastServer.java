package io.quorate.agent.os;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server that was seen last in a data directory. It goes on when that directory is renamed, removed or covered by another file
 * system; so it is known by its process, and its directory by more than a name. Written down in the lease directory, where the guards read it
 * (see guard.sh) and the next agent does. Thread-safe; only {@link #saw} waits for the file system.
 */
public final class LastServer {
    private static final Logger LOG = LoggerFactory.getLogger(LastServer.class);
    private static final Pattern LINE = Pattern.compile("(\\S+) ([0-9]{1,10}) ([0-9]{1,18}) (\\S+)\n");

    private final Optional<Path> file;
    private final String boot;
    private volatile Optional<Seen> last;
    private volatile Optional<Seen> gone = Optional.empty();
    private boolean isWritten;
    private boolean isRefused;

    private LastServer(Optional<Path> file, String boot, Optional<Seen> last) {
        this.file = file;
        this.boot = boot;
        this.last = last;
    }

    /**
     * Begins with what an earlier agent has written in this boot.
     *
     * @param leaseDirectory need not exist yet: nothing is written before it does
     * @throws UncheckedIOException when it cannot be read
     */
    public static LastServer in(Path leaseDirectory, BootId boot) {
        Path file = leaseDirectory.resolve("postmaster");
        try {
            String line = Files.readString(file, StandardCharsets.ISO_8859_1);
            return new LastServer(Optional.of(file), boot.value(), parse(line, boot));
        } catch (NoSuchFileException none) {
            return new LastServer(Optional.of(file), boot.value(), Optional.empty());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read which server ran last in " + file, e);
        }
    }

    /** For processes that no guard watches. */
    static LastServer unwritten() {
        return new LastServer(Optional.empty(), "", Optional.empty());
    }

    /** Empty for another boot, whose processes are gone, and for what nobody here has written. */
    private static Optional<Seen> parse(String line, BootId boot) {
        Matcher matcher = LINE.matcher(line);
        if (!matcher.matches() || !matcher.group(1).equals(boot.value())) {
            return Optional.empty();
        }
        Seen seen =
                new Seen(Long.parseLong(matcher.group(2)), Long.parseLong(matcher.group(3)), matcher.group(4), false);
        return Optional.of(seen.isRunning() ? seen.witnessed() : seen);
    }

    /** Its postmaster lives. */
    public boolean isRunning() {
        return last.filter(Seen::isRunning).isPresent();
    }

    /** Returns the process ID of the last postmaster if it is still running. This reads one file. */
    public Optional<Long> runningPostmaster() {
        return last.filter(Seen::isRunning).map(Seen::pid);
    }

    Optional<Seen> get() {
        return gone.equals(last) ? Optional.empty() : last;
    }

    /** From now on this is the last one. What cannot be written down is tried again with the next call. */
    synchronized void saw(Seen server) {
        boolean isKnown = get().filter(server::isSameProcess).isPresent();
        if (isKnown && isWritten) {
            return;
        }
        gone = Optional.empty();
        last = Optional.of(server);
        isWritten = file.isEmpty() || write(file.get(), server);
    }

    /** Whether the guards know the last one. */
    synchronized boolean isWritten() {
        return isWritten;
    }

    /** Nothing is left of it. The file stays: it names a process that nobody can be taken for. */
    void forget(Seen server) {
        gone = Optional.of(server);
    }

    private boolean write(Path target, Seen server) {
        Path next = target.resolveSibling("postmaster.next");
        try {
            String line = boot + " " + server.pid() + " " + server.started() + " " + server.directory() + "\n";
            Files.writeString(next, line, StandardCharsets.US_ASCII);
            Files.move(next, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            isRefused = false;
            return true;
        } catch (IOException e) {
            if (!isRefused) {
                LOG.atWarn().setCause(e).log("the guards cannot be told which server runs, in {}", target);
            }
            isRefused = true;
            return false;
        }
    }

    /**
     * One life of the server.
     *
     * @param pid of the postmaster
     * @param started see {@link ProcessStatus#started}
     * @param directory device and inode of the one that its processes work in
     * @param isWitnessed this agent has seen the postmaster living. Otherwise the inode may have been given to another directory since.
     */
    record Seen(long pid, long started, String directory, boolean isWitnessed) {
        Seen witnessed() {
            return new Seen(pid, started, directory, true);
        }

        boolean isSameProcess(Seen other) {
            return pid == other.pid && started == other.started;
        }

        boolean isRunning() {
            return ProcessStatus.of(pid)
                    .filter(status -> !status.isDead() && status.started() == started)
                    .isPresent();
        }
    }
}
