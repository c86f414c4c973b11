package io.quorate.agent.postgres.session;

import io.quorate.agent.os.LockFile;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a postmaster that has reached its limit on open files. It then cannot accept a connection, or the new backend exits before it can
 * send an error, so it would look like a hung server although existing sessions continue. This class is thread-safe.
 */
final class DescriptorLimit {
    private static final Logger LOG = LoggerFactory.getLogger(DescriptorLimit.class);
    private static final Pattern SOFT_LIMIT = Pattern.compile("Max open files +([0-9]{1,18}) ");

    /** The descriptors that a new backend needs before it can send an error: its socket, signalfd and two for epoll. */
    private static final int NEEDED = 4;

    private final ServerFiles files;
    private volatile boolean wasReached;

    DescriptorLimit(ServerFiles files) {
        this.files = files;
    }

    /** Returns a rejection if the limit explains a connection that got no response. */
    Optional<RefusedByServer> refusal() {
        Optional<Long> limit = reachedLimit();
        wasReached = limit.isPresent();
        return limit.map(count ->
                RefusedByServer.byShortage("the postmaster has reached its limit of " + count + " open files"));
    }

    /** Throws the rejection again while its cause lasts, because a connection would only wait for its timeout. */
    void requireNotStillReached() throws RefusedByServer {
        Optional<RefusedByServer> refusal = wasReached ? refusal() : Optional.empty();
        if (refusal.isPresent()) {
            throw refusal.get();
        }
    }

    private Optional<Long> reachedLimit() {
        try {
            Optional<Long> postmaster = LockFile.read(files.data())
                    .flatMap(LockFile::pid)
                    .filter(pid -> ProcessStatus.of(pid)
                            .filter(status -> status.isPostgres() && !status.isStopped())
                            .isPresent());
            return postmaster.isPresent()
                    ? reachedLimit(Path.of("/proc", postmaster.get().toString()))
                    : Optional.empty();
        } catch (IOException | UncheckedIOException e) {
            LOG.atDebug().setCause(e).log("could not count the open files of the postmaster");
            return Optional.empty();
        }
    }

    private static Optional<Long> reachedLimit(Path process) throws IOException {
        Matcher line = SOFT_LIMIT.matcher(RawText.read(process.resolve("limits")));
        if (!line.find()) {
            return Optional.empty();
        }
        long limit = Long.parseLong(line.group(1));
        try (Stream<Path> open = Files.list(process.resolve("fd"))) {
            long used = open.filter(file -> Long.parseLong(file.getFileName().toString()) < limit)
                    .count();
            return limit - used < NEEDED ? Optional.of(limit) : Optional.empty();
        }
    }
}
