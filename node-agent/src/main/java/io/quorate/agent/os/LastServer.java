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
 * Remembers the server that was last seen in a data directory. A server keeps running when its directory is renamed,
 * removed or hidden by a mount, so it is identified by its process, and its directory by device and inode. The record
 * is stored in the lease directory, where the guards (see guard.sh) and the next agent read it. Thread-safe; only
 * {@link #record} blocks on the file system.
 */
public final class LastServer {
    private static final Logger LOG = LoggerFactory.getLogger(LastServer.class);
    private static final Pattern LINE = Pattern.compile("(\\S+) ([0-9]{1,10}) ([0-9]{1,18}) (\\S+)\n");

    private final Optional<Path> file;
    private final String boot;
    private volatile Optional<ServerIdentity> last;
    private volatile Optional<ServerIdentity> gone = Optional.empty();
    private boolean isWritten;
    private boolean hasWriteFailed;

    private LastServer(Optional<Path> file, String boot, Optional<ServerIdentity> last) {
        this.file = file;
        this.boot = boot;
        this.last = last;
    }

    /**
     * Loads the record that an earlier agent wrote since the last boot, if there is one.
     *
     * @param leaseDirectory the directory of the record; it need not exist yet, and nothing is written until it does
     * @throws UncheckedIOException if the record cannot be read
     */
    public static LastServer in(Path leaseDirectory, BootId boot) {
        Path file = leaseDirectory.resolve("postmaster");
        try {
            String line = Files.readString(file, StandardCharsets.ISO_8859_1);
            return new LastServer(Optional.of(file), boot.value(), parse(line, boot));
        } catch (NoSuchFileException none) {
            return new LastServer(Optional.of(file), boot.value(), Optional.empty());
        } catch (IOException e) {
            throw new UncheckedIOException("could not read the record of the last server from " + file, e);
        }
    }

    /** Returns an in-memory record, for processes that no guard watches. */
    static LastServer inMemory() {
        return new LastServer(Optional.empty(), "", Optional.empty());
    }

    /**
     * Parses the stored record. Returns empty if it is malformed, or is from an earlier boot, whose processes no longer
     * exist.
     */
    private static Optional<ServerIdentity> parse(String line, BootId boot) {
        Matcher matcher = LINE.matcher(line);
        if (!matcher.matches() || !matcher.group(1).equals(boot.value())) {
            return Optional.empty();
        }
        ServerIdentity seen = new ServerIdentity(
                Long.parseLong(matcher.group(2)), Long.parseLong(matcher.group(3)), matcher.group(4), false);
        return Optional.of(seen.isRunning() ? seen.asSeenRunning() : seen);
    }

    /** Returns true if the postmaster of the last server is still running. */
    public boolean isRunning() {
        return last.filter(ServerIdentity::isRunning).isPresent();
    }

    /** Returns the process ID of the last postmaster if it is still running. This reads one file. */
    public Optional<Long> runningPostmaster() {
        return last.filter(ServerIdentity::isRunning).map(ServerIdentity::pid);
    }

    Optional<ServerIdentity> get() {
        return gone.equals(last) ? Optional.empty() : last;
    }

    /** Records the given server as the last one seen. If the record cannot be written, the next call tries again. */
    synchronized void record(ServerIdentity server) {
        boolean isKnown = get().filter(server::isSameProcess).isPresent();
        if (isKnown && isWritten) {
            return;
        }
        gone = Optional.empty();
        last = Optional.of(server);
        isWritten = file.isEmpty() || write(file.get(), server);
    }

    /** Returns true if the last server has been recorded in the file that the guards read. */
    synchronized boolean isWritten() {
        return isWritten;
    }

    /**
     * Forgets a server whose processes have all exited. The file is left in place, because no other process can match
     * the process ID and start time in it.
     */
    void forget(ServerIdentity server) {
        gone = Optional.of(server);
    }

    private boolean write(Path target, ServerIdentity server) {
        Path next = target.resolveSibling("postmaster.next");
        try {
            String line = boot + " " + server.pid() + " " + server.started() + " " + server.directory() + "\n";
            Files.writeString(next, line, StandardCharsets.US_ASCII);
            Files.move(next, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            hasWriteFailed = false;
            return true;
        } catch (IOException e) {
            if (!hasWriteFailed) {
                LOG.atWarn().setCause(e).log("could not record the running server for the guards in {}", target);
            }
            hasWriteFailed = true;
            return false;
        }
    }

    /**
     * Identifies one run of the server.
     *
     * @param pid the process ID of the postmaster
     * @param started the start time of the postmaster; see {@link ProcessStatus#started}
     * @param directory the device and inode of the working directory of the server's processes
     * @param wasSeenRunning true if this agent has seen the postmaster running; otherwise the inode may have been reused
     *     for another directory
     */
    record ServerIdentity(long pid, long started, String directory, boolean wasSeenRunning) {
        ServerIdentity asSeenRunning() {
            return new ServerIdentity(pid, started, directory, true);
        }

        boolean isSameProcess(ServerIdentity other) {
            return pid == other.pid && started == other.started;
        }

        boolean isRunning() {
            return ProcessStatus.of(pid)
                    .filter(status -> !status.isDead() && status.started() == started)
                    .isPresent();
        }
    }
}
