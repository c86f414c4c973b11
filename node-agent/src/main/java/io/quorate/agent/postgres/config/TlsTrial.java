package io.quorate.agent.postgres.config;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.RawText;
import io.quorate.agent.pki.ServerCertificate;
import io.quorate.agent.postgres.ServerConfig;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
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
 * Has PostgreSQL itself say whether it would start with its settings for TLS, also beside a server that runs: it begins a start in a directory of
 * its own, and ends when it has loaded them. So all that it refuses is found, in its own words: a file, its mode, its owner, a passphrase.
 */
final class TlsTrial {
    /** Since this version there is a value that PostgreSQL tells only when it has loaded all that belongs to TLS. */
    private static final int FIRST_WITH_LATE_VALUE = 15;

    private static final List<String> LATE_VALUE = List.of("-C", "shared_memory_size");

    /** Earlier ones go on from there, and end because this directory is missing. */
    private static final String MISSING_NEXT = "\"pg_notify\"";

    private static final List<String> NEXT_TO_NOTHING = List.of(
            "-c",
            "shared_buffers=128kB",
            "-c",
            "huge_pages=off",
            "-c",
            "listen_addresses=",
            "-c",
            "unix_socket_directories=");

    /** What of a data directory is PostgreSQL's, and is not wanted. All else may be named by a setting. */
    private static final Pattern NOT_LINKED = Pattern.compile("PG_VERSION|base|global|pg_(commit_ts|dynshmem|logical"
            + "|multixact|notify|replslot|serial|snapshots|stat|stat_tmp|subtrans|tblspc|twophase|wal|xact)"
            + "|postmaster\\..*|postgresql\\.auto\\.conf.*|.*\\.signal");

    private static final Pattern WORDS = Pattern.compile("(LOG|ERROR|FATAL|DETAIL|HINT):\\s+(.*)");

    /** Also said, and no reason. */
    private static final Pattern NO_REASON =
            Pattern.compile("configuration file \".*\" contains errors.*|database system is shut down");

    private final ServerContext on;
    private final ServerFiles tried;
    private final Path scratch;

    /** @param name of who tries: each has files of his own */
    TlsTrial(ServerContext on, String name) {
        this.on = on;
        this.tried = new ServerFiles(on.files().data(), on.files().trial().resolve(name));
        this.scratch = tried.state().resolve("data");
    }

    /**
     * @param faults what has to be passed over
     * @param certificate that works in the place of the users'
     * @param isLockout PostgreSQL would start with theirs, and let nobody in
     */
    record Verdict(TlsFaults faults, Path certificate, boolean isLockout) {}

    /**
     * Changes nothing that a server has read.
     *
     * @param shared the settings that are the same on all nodes, as a file
     * @throws OperationFailed when that cannot be told, such as when PostgreSQL does not start for another reason
     */
    Verdict judge(String shared, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        try {
            makeScratch();
            on.writer().writeForThisRun(tried.settings(), shared);
            return judge(deadline);
        } finally {
            clear();
        }
    }

    private Verdict judge(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        Path data = on.files().data();
        ConfiguredTls configured =
                new ServedTls(on).writeTried(tried, on.settings().certificate());
        Path certificate = on.settings().certificate().orElse(on.files().spareCertificate());
        TlsFaults faults = TlsFaults.NONE;
        Optional<String> complaint = complaint(faults, configured, certificate, deadline);
        while (complaint.isPresent()) {
            TlsFaults more = faults.and(complaint.get(), configured);
            if (!more.equals(faults)) {
                faults = more;
            } else if (!certificate.equals(on.files().spareCertificate())) {
                certificate = on.files().spareCertificate();
            } else if (!faults.has(TlsPart.ENCRYPTION)) {
                faults = faults.and(TlsPart.ENCRYPTION, complaint.get());
            } else {
                throw new OperationFailed("PostgreSQL does not start without TLS either: " + complaint.get());
            }
            complaint = complaint(faults, configured, certificate, deadline);
        }
        Optional<Path> theirs = configured.certificate(data).filter(ServerCertificate::shutsOut);
        return theirs.isPresent() && !faults.has(TlsPart.CERTIFICATE)
                ? new Verdict(faults.and(TlsPart.CERTIFICATE, lockout(theirs.get())), certificate, true)
                : new Verdict(faults, certificate, false);
    }

    /** The same without a trial: the node's own certificate, which its agent has made, stands in for the users'. */
    Verdict instead(TlsFaults faults) throws IOException {
        Optional<Path> own = on.settings().certificate().filter(Files::isReadable);
        if (own.isEmpty()) {
            makeSpare();
        }
        return new Verdict(faults, own.orElse(on.files().spareCertificate()), true);
    }

    static String lockout(Path certificate) {
        return certificate + " is signed in a way (Ed25519, say) with which nobody gets in by a SCRAM password: take a"
                + " certificate signed with RSA or ECDSA";
    }

    /** Empty when it would start, as far as TLS is concerned. */
    private Optional<String> complaint(TlsFaults faults, ConfiguredTls configured, Path certificate, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        int version = DataDirectoryLook.majorVersion(on.files().data())
                .orElseThrow(() -> new OperationFailed("there is no data directory to try them with"));
        if (faults.has(TlsPart.CERTIFICATE) && certificate.equals(on.files().spareCertificate())) {
            makeSpare();
        }
        on.writer().writeForThisRun(tried.tlsPassedOver(), faults.text(configured, certificate));
        on.writer().writeForThisRun(tried.config(), new ManagedConfig(on.settings(), on.files()).text(version, tried));
        writeAutoConfig(faults);
        ProgramRun run = on.programs()
                .tryStart(
                        tried.config(),
                        scratch,
                        version < FIRST_WITH_LATE_VALUE ? NEXT_TO_NOTHING : LATE_VALUE,
                        deadline);
        if (run.isTimedOut() && configured.values().containsKey(TlsPart.SECRET) && !faults.has(TlsPart.CERTIFICATE)) {
            return Optional.of(
                    "ssl_passphrase_command does not end, which is to tell the passphrase of the private key");
        }
        if (run.isTimedOut()) {
            throw new OperationFailed("PostgreSQL takes too long to load its settings for TLS: " + run.summary());
        }
        if (run.isSuccess() || run.output().contains(MISSING_NEXT)) {
            return Optional.empty();
        }
        String words = words(run);
        if (!TlsPart.isOfTls(words)) {
            throw new OperationFailed("PostgreSQL does not start for another reason: " + words);
        }
        return Optional.of(words);
    }

    private static String words(ProgramRun run) {
        String words = run.output()
                .lines()
                .map(WORDS::matcher)
                .filter(Matcher::find)
                .map(found -> found.group(2))
                .filter(text -> !NO_REASON.matcher(text).matches())
                .collect(Collectors.joining(". "));
        return words.isEmpty() ? "postgres " + run.summary() : words;
    }

    /** Anew, because one that was made before may be damaged. */
    private void makeSpare() throws IOException {
        ServerConfig settings = on.settings();
        on.writer()
                .write(
                        on.files().spareCertificate(),
                        ServerCertificate.spare(
                                settings.cluster(), settings.node().name()));
    }

    /** What ALTER SYSTEM has written wins over all other files, and has to go where it is to blame. */
    private void writeAutoConfig(TlsFaults faults) throws IOException {
        Path file = on.files().data().resolve(ServerFiles.AUTO_CONFIG);
        String text = Files.exists(file) ? RawText.read(file) : "";
        AutoConfig kept = AutoConfig.without(text, setting -> faults.covers(setting.name()));
        on.writer().writeForThisRun(scratch.resolve(ServerFiles.AUTO_CONFIG), RawText.bytes(kept.kept()));
    }

    private void makeScratch() throws IOException {
        clear();
        Path data = on.files().data();
        on.writer().makeDirectory(scratch.resolve("global"));
        for (String file : List.of("PG_VERSION", "global/pg_control")) {
            on.writer().writeForThisRun(scratch.resolve(file), Files.readAllBytes(data.resolve(file)));
        }
        // Names in settings are relative to the data directory.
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
