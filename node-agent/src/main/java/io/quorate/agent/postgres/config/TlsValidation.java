package io.quorate.agent.postgres.config;

import io.quorate.agent.core.fencing.StartLock;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.RawText;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.pki.ServerCertificate;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Has PostgreSQL itself check whether it would start with its TLS settings, even while a server is running. PostgreSQL
 * begins a start in a scratch directory and exits once it has loaded the settings. This finds every problem that it
 * would report, with its own message: a missing file, a wrong mode or owner, or a wrong passphrase.
 */
final class TlsValidation {
    /** The first major version with a parameter that PostgreSQL computes only after it has loaded all TLS settings. */
    private static final int FIRST_WITH_LATE_VALUE = 15;

    private static final List<String> LATE_VALUE = List.of("-C", "shared_memory_size");

    /** The directory whose absence makes earlier versions exit just after they have loaded the TLS settings. */
    private static final String MISSING_NEXT = "\"pg_notify\"";

    private static final List<String> MINIMAL_SERVER_OPTIONS = List.of(
            "-c",
            "shared_buffers=128kB",
            "-c",
            "huge_pages=off",
            "-c",
            "listen_addresses=",
            "-c",
            "unix_socket_directories=");

    /**
     * Matches PostgreSQL's own entries in a data directory, which are not linked into the scratch directory. A
     * parameter may refer to any other entry.
     */
    private static final Pattern NOT_LINKED = Pattern.compile("PG_VERSION|base|global|pg_(commit_ts|dynshmem|logical"
            + "|multixact|notify|replslot|serial|snapshots|stat|stat_tmp|subtrans|tblspc|twophase|wal|xact)"
            + "|postmaster\\..*|postgresql\\.auto\\.conf.*|.*\\.signal");

    private static final Pattern LOG_MESSAGE = Pattern.compile("(LOG|ERROR|FATAL|DETAIL|HINT):\\s+(.*)");

    /** Matches messages that accompany a failure but do not state its cause. */
    private static final Pattern IRRELEVANT_MESSAGE =
            Pattern.compile("configuration file \".*\" contains errors.*|database system is shut down");

    private final ServerContext context;
    private final ServerFiles candidate;
    private final Path scratch;

    /**
     * Creates a validation with its own working directory.
     *
     * @param name identifies the caller; each caller has separate files
     */
    TlsValidation(ServerContext context, String name) {
        this.context = context;
        this.candidate = new ServerFiles(
                context.files().data(), context.files().validationDirectory().resolve(name));
        this.scratch = candidate.state().resolve("data");
    }

    /**
     * The result of a validation.
     *
     * @param faults the settings that must be overridden
     * @param certificate a working certificate to use instead of the user's
     * @param isLockout true if PostgreSQL would start with the user's certificate, but no client could log in
     */
    record Result(TlsFaults faults, Path certificate, boolean isLockout) {}

    /**
     * Validates the TLS settings, without changing any file that a server reads.
     *
     * @param shared the content of the file with the cluster-wide parameters
     * @throws OperationFailed if no result can be determined, for example because PostgreSQL fails to start for another
     *     reason
     */
    Result validate(String shared, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        try {
            makeScratch();
            context.writer().writeForThisRun(candidate.settings(), shared);
            return validate(deadline);
        } finally {
            clear();
        }
    }

    private Result validate(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        Path data = context.files().data();
        ConfiguredTls configured = new ServedTls(context)
                .writeForValidation(candidate, context.settings().certificate());
        Path certificate =
                context.settings().certificate().orElse(context.files().fallbackCertificate());
        TlsFaults faults = TlsFaults.NONE;
        Optional<String> startError = startError(faults, configured, certificate, deadline);
        while (startError.isPresent()) {
            TlsFaults more = faults.and(startError.get(), configured);
            if (!more.equals(faults)) {
                faults = more;
            } else if (!certificate.equals(context.files().fallbackCertificate())) {
                certificate = context.files().fallbackCertificate();
            } else if (!faults.has(TlsPart.ENCRYPTION)) {
                faults = faults.and(TlsPart.ENCRYPTION, startError.get());
            } else {
                throw new OperationFailed("PostgreSQL does not start even with TLS disabled: " + startError.get());
            }
            startError = startError(faults, configured, certificate, deadline);
        }
        Optional<Path> userCertificate = configured.certificate(data).filter(ServerCertificate::breaksChannelBinding);
        return userCertificate.isPresent() && !faults.has(TlsPart.CERTIFICATE)
                ? new Result(faults.and(TlsPart.CERTIFICATE, lockoutMessage(userCertificate.get())), certificate, true)
                : new Result(faults, certificate, false);
    }

    /**
     * Returns a result without running a validation. The node's own certificate, which its agent has created, replaces
     * the user's.
     */
    Result withOwnCertificate(TlsFaults faults) throws IOException {
        Optional<Path> own = context.settings().certificate().filter(Files::isReadable);
        if (own.isEmpty()) {
            createFallbackCertificate();
        }
        return new Result(faults, own.orElse(context.files().fallbackCertificate()), true);
    }

    static String lockoutMessage(Path certificate) {
        return "certificate " + certificate
                + " uses a signature algorithm (such as Ed25519) with which SCRAM password authentication fails; use a"
                + " certificate signed with RSA or ECDSA";
    }

    /**
     * Runs one start attempt. Returns PostgreSQL's error message, or empty if the TLS settings would allow it to start.
     */
    private Optional<String> startError(TlsFaults faults, ConfiguredTls configured, Path certificate, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        int version = DataDirectoryProbe.majorVersion(context.files().data())
                .orElseThrow(() ->
                        new OperationFailed("could not validate the TLS settings: this node has no data directory"));
        if (faults.has(TlsPart.CERTIFICATE)
                && certificate.equals(context.files().fallbackCertificate())) {
            createFallbackCertificate();
        }
        context.writer().writeForThisRun(candidate.tlsOverrides(), faults.text(configured, certificate));
        context.writer()
                .writeForThisRun(
                        candidate.config(),
                        new ManagedConfig(context.settings(), context.files()).text(version, candidate));
        writeAutoConfig(faults);
        ProgramRun run = context.programs()
                .tryStart(
                        candidate.config(),
                        scratch,
                        version < FIRST_WITH_LATE_VALUE ? MINIMAL_SERVER_OPTIONS : LATE_VALUE,
                        deadline);
        if (run.isTimedOut() && configured.values().containsKey(TlsPart.SECRET) && !faults.has(TlsPart.CERTIFICATE)) {
            return Optional.of("ssl_passphrase_command timed out before returning the passphrase of the private key");
        }
        if (run.isTimedOut()) {
            throw new OperationFailed("PostgreSQL timed out while loading its settings for TLS: " + run.summary());
        }
        if (run.isSuccess() || run.output().contains(MISSING_NEXT)) {
            return Optional.empty();
        }
        String errorText = errorText(run);
        if (!TlsPart.isTlsError(errorText)) {
            throw new OperationFailed("PostgreSQL does not start for a reason unrelated to TLS: " + errorText);
        }
        return Optional.of(errorText);
    }

    private static String errorText(ProgramRun run) {
        String errorText = run.output()
                .lines()
                .map(LOG_MESSAGE::matcher)
                .filter(Matcher::find)
                .map(found -> found.group(2))
                .filter(text -> !IRRELEVANT_MESSAGE.matcher(text).matches())
                .collect(Collectors.joining(". "));
        return errorText.isEmpty() ? "postgres " + run.summary() : errorText;
    }

    /** Creates the fallback certificate. An existing one is replaced, because it may be damaged. */
    private void createFallbackCertificate() throws IOException {
        ServerConfig settings = context.settings();
        context.writer()
                .write(
                        context.files().fallbackCertificate(),
                        ServerCertificate.createFallback(
                                settings.cluster(), settings.node().name()));
    }

    /**
     * Copies postgresql.auto.conf to the scratch directory without the faulty settings, because it takes precedence
     * over all other files.
     */
    private void writeAutoConfig(TlsFaults faults) throws IOException {
        Path file = context.files().data().resolve(ServerFiles.AUTO_CONFIG);
        String text = Files.exists(file) ? RawText.read(file) : "";
        AutoConfig kept = AutoConfig.without(StartLock.without(text), setting -> faults.covers(setting.name()));
        context.writer().writeForThisRun(scratch.resolve(ServerFiles.AUTO_CONFIG), RawText.bytes(kept.kept()));
    }

    private void makeScratch() throws IOException {
        clear();
        Path data = context.files().data();
        context.writer().makeDirectory(scratch.resolve("global"));
        for (String file : List.of("PG_VERSION", "global/pg_control")) {
            context.writer().writeForThisRun(scratch.resolve(file), SmallFiles.readAllBytes(data.resolve(file)));
        }
        // File names in parameters are relative to the data directory.
        try (Stream<Path> entries = Files.list(data)) {
            for (Path entry : entries.toList()) {
                String name = String.valueOf(entry.getFileName());
                if (!NOT_LINKED.matcher(name).matches()) {
                    Files.createSymbolicLink(scratch.resolve(name), entry);
                }
            }
        }
    }

    private void clear() throws IOException {
        if (Files.notExists(scratch)) {
            return;
        }
        List<Path> deepestFirst;
        try (Stream<Path> tree = Files.walk(scratch)) {
            deepestFirst =
                    new ArrayList<>(tree.sorted(Comparator.reverseOrder()).toList());
        }
        for (Path path : deepestFirst) {
            Files.deleteIfExists(path);
        }
    }
}
