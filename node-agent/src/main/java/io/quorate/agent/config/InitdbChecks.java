package io.quorate.agent.config;

import io.quorate.agent.core.server.InitdbConfig;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks the locale, the encoding and the WAL directory of a new node. They are not checked at a start, because an
 * agent whose WAL volume has failed must still vote.
 */
final class InitdbChecks {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** A data directory that cannot exist. initdb has no dry run, but checks its options before it uses the path. */
    private static final String NO_DIRECTORY = "/dev/null/data";

    private InitdbChecks() {}

    static List<String> failures(AgentConfig.PostgresConfig postgres, Machine machine) {
        InitdbConfig wanted = postgres.initdb();
        List<String> failures = new ArrayList<>();
        wanted.walDirectory()
                .filter(directory -> !Files.isDirectory(directory) || !machine.isWritable(directory))
                .ifPresent(directory -> failures.add("postgres.wal_directory: invalid value \"" + directory
                        + "\": expected an existing directory that the agent's user can write to. Mount its volume and"
                        + " change its owner (chown), or specify another --wal-directory"));
        wanted.walDirectory()
                .flatMap(directory -> overlapWithOtherWal(directory, postgres.data()))
                .ifPresent(failures::add);
        if (!wanted.arguments().equals(InitdbConfig.DEFAULT.arguments())) {
            postgres.binaries()
                    .flatMap(binaries -> refusal(binaries, wanted))
                    .ifPresent(reason -> failures.add("postgres.locale, postgres.encoding: cannot use locale \""
                            + wanted.locale() + "\" with encoding \"" + wanted.encoding()
                            + "\": expected a locale that 'locale -a' lists, and a server encoding that matches it ("
                            + reason + ")"));
        }
        return failures;
    }

    /** Refuses a directory in another server's pg_wal, because pg_rewind deletes all unknown files there. */
    private static Optional<String> overlapWithOtherWal(Path directory, Path data) {
        Path own = Paths.withLinksFollowed(data.resolve("pg_wal"));
        for (Path each = Paths.withLinksFollowed(directory); each != null; each = each.getParent()) {
            if (!each.equals(own) && Files.isDirectory(each.resolve("archive_status"))) {
                return Optional.of("postgres.wal_directory: invalid value \"" + directory
                        + "\": expected a directory outside " + each
                        + ", which is the pg_wal of another server. A rewind of that server would delete this node's"
                        + " WAL. Specify another --wal-directory, or move the files away if they are no longer used");
            }
        }
        return Optional.empty();
    }

    private static Optional<String> refusal(Path binaries, InitdbConfig wanted) {
        List<String> command =
                new ArrayList<>(List.of(binaries.resolve("initdb").toString(), "-D", NO_DIRECTORY));
        command.addAll(wanted.arguments());
        try {
            ProgramRun run = new Programs().run(command, Map.of(), TIMEOUT);
            return run.output().contains(NO_DIRECTORY)
                    ? Optional.empty()
                    : run.output()
                            .lines()
                            .filter(line -> line.startsWith("initdb: "))
                            .findFirst()
                            .or(() -> Optional.of("initdb " + run.summary()));
        } catch (IOException e) {
            return Optional.of("could not run initdb: " + FailureText.of(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.of("the check was interrupted");
        }
    }

    /** Returns a warning if the WAL directory may be a mount point without its volume. */
    static Optional<String> warning(AgentConfig.PostgresConfig postgres) {
        return postgres.initdb().walDirectory().filter(Files::isDirectory).flatMap(directory -> {
            String subject = "postgres.wal_directory: \"" + directory + "\" ";
            try {
                Object device = Files.getAttribute(directory, "unix:dev");
                boolean isShared = device.equals(Files.getAttribute(Paths.nearest(postgres.data()), "unix:dev"))
                        || device.equals(Files.getAttribute(Path.of("/"), "unix:dev"));
                return isShared
                        ? Optional.of(subject + "is not on a separate volume: check that its volume is mounted")
                        : Optional.empty();
            } catch (IOException e) {
                return Optional.of(subject + "could not be checked: " + e);
            }
        });
    }
}
