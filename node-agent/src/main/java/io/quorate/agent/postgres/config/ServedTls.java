package io.quorate.agent.postgres.config;

import io.quorate.agent.pki.ServerCertificate;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures TLS for this node's server, with the user's certificate or else the node's own. PostgreSQL does not start
 * with an invalid certificate, although a running server tolerates one. Settings that prevent a start are therefore
 * overridden and reported, and are used again once they are valid.
 */
public final class ServedTls {
    private static final Logger LOG = LoggerFactory.getLogger(ServedTls.class);
    private static final String TOPIC = "TLS";

    private final ServerContext on;

    public ServedTls(ServerContext on) {
        this.on = on;
    }

    /**
     * Writes the TLS files for a server start. Runs no program: the start itself shows whether the server accepts the
     * settings. Overridden settings are tried again if they or their files have changed.
     */
    void prepareStart() throws IOException {
        Path file = on.files().tlsPassedOver();
        if (Files.notExists(file) || !read(file).endsWith(lastLine())) {
            on.writer().writeForThisRun(file, "");
        }
        boolean unused = prepare();
        if (configured().isOff(on.settings().certificate().isPresent())) {
            // Standbys connect as soon as this node is primary, so report now that TLS is off.
            on.takenTls().told(Optional.of(false));
        }
        on.problems()
                .report(TOPIC, ProblemCode.TLS_SETTINGS_INVALID, passedOver().sentences());
    }

    /**
     * Writes the TLS files for a running server.
     *
     * @return true if a reload is needed
     */
    public boolean prepare() throws IOException {
        Path data = on.files().data();
        ConfiguredTls configured = configured();
        boolean hasChanged = on.writer()
                .writeChangedForThisRun(
                        on.files().tls(), configured.defaults(on.settings().certificate(), data));
        TlsFaults passedOver = passedOver();
        Optional<Path> lockout = configured
                .certificate(data)
                .filter(theirs -> !passedOver.has(TlsPart.CERTIFICATE))
                .filter(ServerCertificate::shutsOut);
        if (lockout.isPresent()) {
            TlsFaults more = passedOver.and(TlsPart.CERTIFICATE, TlsTrial.lockout(lockout.get()));
            hasChanged |= put(new TlsTrial(on, "start").instead(more));
        } else if (Files.notExists(on.files().tlsPassedOver())) {
            on.writer().writeForThisRun(on.files().tlsPassedOver(), "");
        }
        return hasChanged;
    }

    /**
     * Writes the TLS files for a validation of settings. The node's certificate is omitted if PostgreSQL lacks TLS
     * support, because it would then reject all settings.
     */
    void writeTried(ServerFiles tried) throws IOException {
        ConfiguredTls unused = writeTried(tried, on.settings().certificate().filter(own -> !cannotEncrypt()));
    }

    private boolean cannotEncrypt() {
        try {
            return passedOver().has(TlsPart.ENCRYPTION);
        } catch (IOException notKnown) {
            return false;
        }
    }

    /**
     * Writes the TLS files for a validation, without any overrides. The settings to validate must already have been
     * written.
     */
    ConfiguredTls writeTried(ServerFiles tried, Optional<Path> own) throws IOException {
        Path data = on.files().data();
        ConfiguredTls configured = ConfiguredTls.read(on.settings().userConfig(), tried.settings(), data);
        on.writer().writeForThisRun(tried.tls(), configured.defaults(own, data));
        on.writer().writeForThisRun(tried.tlsPassedOver(), "");
        return configured;
    }

    /** Overrides the TLS settings that caused a failed start. Returns true if another attempt is worthwhile. */
    public boolean passOver(Deadline deadline) throws InterruptedException {
        try {
            TlsTrial.Verdict verdict =
                    new TlsTrial(on, "start").judge(on.shared().current(), deadline);
            if (verdict.faults().isNone() || !put(verdict)) {
                return false;
            }
            verdict.faults().sentences().forEach(this::warn);
            on.problems()
                    .report(
                            TOPIC,
                            ProblemCode.TLS_SETTINGS_INVALID,
                            verdict.faults().sentences());
            return true;
        } catch (IOException | OperationFailed notKnown) {
            LOG.atDebug().setCause(notKnown).log("could not determine whether the TLS settings prevent PostgreSQL from starting");
            return false;
        }
    }

    /**
     * Checks again whether a running server could start with the current TLS settings. Settings that have become valid
     * take effect at the next reload. Settings that have become invalid are only reported, because the server keeps
     * using what it has loaded.
     *
     * @return true if a reload is needed
     */
    public boolean review(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        TlsTrial.Verdict verdict = new TlsTrial(on, "review").judge(on.shared().current(), deadline);
        TlsFaults before = passedOver();
        TlsFaults now =
                verdict.isLockout() ? verdict.faults() : verdict.faults().within(before);
        boolean hasChanged = put(new TlsTrial.Verdict(now, verdict.certificate(), verdict.isLockout()));
        if (hasChanged) {
            now.sentences().forEach(this::warn);
        }
        List<String> problems = new ArrayList<>(now.sentences());
        verdict.faults().reasons().forEach((part, reason) -> {
            if (!now.has(part)) {
                problems.add(
                        "PostgreSQL is still using previously loaded settings for TLS, but would not start with the current" + " ones: " + reason);
            }
        });
        on.problems().report(TOPIC, ProblemCode.TLS_SETTINGS_INVALID, problems);
        return hasChanged;
    }

    private void warn(String sentence) {
        LOG.atWarn().addKeyValue("node", on.settings().node()).log(sentence);
    }

    /** Records after a reload that TLS is off, so that the other nodes do not have to discover it themselves. */
    public void noticeOff(ServerSession session) throws SQLException {
        if (!session.isTrue("SELECT current_setting('ssl') = 'on'")) {
            on.takenTls().told(Optional.of(false));
        }
    }

    /** Writes the overrides. Returns true if anything changed. */
    private boolean put(TlsTrial.Verdict verdict) throws IOException {
        // An ALTER SYSTEM value would take precedence over the overrides.
        List<ForeignSetting> bySystem = new ManagedFiles(on)
                .removeFromAutoConfig(setting -> verdict.faults().covers(setting.name()));
        for (ForeignSetting setting : bySystem) {
            String told = "reset " + (setting.name().equals(TlsPart.SECRET) ? setting.name() : setting) + ", because it prevents PostgreSQL from starting or from accepting connections; set it again after fixing the cause";
            warn(told);
            on.problems().tellForAWhile(ProblemCode.SETTING_REVERTED.remark(told));
        }
        String text = verdict.faults().text(configured(), verdict.certificate());
        return on.writer().writeChanged(on.files().tlsPassedOver(), text.isEmpty() ? "" : text + lastLine())
                || !bySystem.isEmpty();
    }

    /**
     * Returns the last line of the override file: a hash that shows whether the TLS settings or their files have
     * changed since.
     */
    private String lastLine() throws IOException {
        return "# Of " + Integer.toHexString(looks().hashCode()) + "\n";
    }

    private ConfiguredTls configured() throws IOException {
        return ConfiguredTls.read(
                on.settings().userConfig(), on.files().settings(), on.files().data());
    }

    private TlsFaults passedOver() throws IOException {
        Path file = on.files().tlsPassedOver();
        return Files.exists(file) ? TlsFaults.in(read(file)) : TlsFaults.NONE;
    }

    private static String read(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }

    /**
     * Returns true if any of the user's TLS settings is overridden. Such a setting, for example a passphrase command,
     * may start working again without a change.
     */
    public boolean passesOver() throws IOException {
        return !passedOver().isNone();
    }

    /** Returns a value that changes whenever anything changes that affects TLS on a running server. */
    public String state() throws IOException {
        return looks() + passedOver();
    }

    /**
     * Returns a fingerprint of the TLS settings and of the files that they name, which also changes with file modes and
     * owners.
     */
    private String looks() throws IOException {
        ConfiguredTls configured = configured();
        StringBuilder looks = new StringBuilder(new TreeMap<>(configured.values()).toString());
        Stream.concat(
                        on.settings().certificate().stream(),
                        configured.places(on.files().data()).stream())
                .forEach(file -> looks.append(file).append(lookOf(file)));
        return looks.toString();
    }

    private static String lookOf(Path file) {
        try {
            return new TreeMap<>(Files.readAttributes(file, "unix:ino,size,ctime")).toString();
        } catch (IOException | UnsupportedOperationException missing) {
            return "?";
        }
    }

    /**
     * Returns true if the user has set no TLS parameters and the node's own certificate is readable. No validation is
     * needed then.
     */
    public boolean isPlain() throws IOException {
        return configured().values().isEmpty()
                && passedOver().isNone()
                && on.settings()
                        .certificate()
                        .filter(file -> !Files.isReadable(file))
                        .isEmpty();
    }
}
