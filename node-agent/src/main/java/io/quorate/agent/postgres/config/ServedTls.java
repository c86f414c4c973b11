package io.quorate.agent.postgres.config;

import io.quorate.agent.os.SmallFiles;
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

    private final ServerContext context;

    public ServedTls(ServerContext context) {
        this.context = context;
    }

    /**
     * Writes the TLS files for a server start. Runs no program: the start itself shows whether the server accepts the
     * settings. Overridden settings are tried again if they or their files have changed.
     */
    void prepareStart() throws IOException {
        Path file = context.files().tlsOverrides();
        if (Files.notExists(file) || !read(file).endsWith(lastLine())) {
            context.writer().writeForThisRun(file, "");
        }
        var _ = prepare();
        if (configured().isOff(context.settings().certificate().isPresent())) {
            // Standbys connect as soon as this node is primary, so report now that TLS is off.
            context.tlsAcceptance().set(Optional.of(false));
        }
        context.problems()
                .report(TOPIC, ProblemCode.TLS_SETTINGS_INVALID, overridden().messages());
    }

    /**
     * Writes the TLS files for a running server.
     *
     * @return true if a reload is needed
     */
    public boolean prepare() throws IOException {
        Path data = context.files().data();
        ConfiguredTls configured = configured();
        boolean hasChanged = context.writer()
                .writeChangedForThisRun(
                        context.files().tls(),
                        configured.defaults(context.settings().certificate(), data));
        TlsFaults overridden = overridden();
        Optional<Path> lockout = configured
                .certificate(data)
                .filter(userCertificate -> !overridden.has(TlsPart.CERTIFICATE))
                .filter(ServerCertificate::breaksChannelBinding);
        if (lockout.isPresent()) {
            TlsFaults more = overridden.and(TlsPart.CERTIFICATE, TlsValidation.lockoutMessage(lockout.get()));
            hasChanged |= put(new TlsValidation(context, "start").withOwnCertificate(more));
        } else if (Files.notExists(context.files().tlsOverrides())) {
            context.writer().writeForThisRun(context.files().tlsOverrides(), "");
        }
        return hasChanged;
    }

    /**
     * Writes the TLS files for a validation of settings. The node's certificate is omitted if PostgreSQL lacks TLS
     * support, because it would then reject all settings.
     */
    void writeForValidation(ServerFiles candidate) throws IOException {
        ConfiguredTls _ =
                writeForValidation(candidate, context.settings().certificate().filter(own -> !cannotEncrypt()));
    }

    private boolean cannotEncrypt() {
        try {
            return overridden().has(TlsPart.ENCRYPTION);
        } catch (IOException notKnown) {
            return false;
        }
    }

    /**
     * Writes the TLS files for a validation, without any overrides. The settings to validate must already have been
     * written.
     */
    ConfiguredTls writeForValidation(ServerFiles candidate, Optional<Path> own) throws IOException {
        Path data = context.files().data();
        ConfiguredTls configured = ConfiguredTls.read(context.settings().userConfig(), candidate.settings(), data);
        context.writer().writeForThisRun(candidate.tls(), configured.defaults(own, data));
        context.writer().writeForThisRun(candidate.tlsOverrides(), "");
        return configured;
    }

    /** Overrides the TLS settings that caused a failed start. Returns true if another attempt is worthwhile. */
    public boolean overrideInvalidSettings(Deadline deadline) throws InterruptedException {
        try {
            TlsValidation.Result verdict = new TlsValidation(context, "start")
                    .validate(context.shared().current(), deadline);
            if (verdict.faults().isNone() || !put(verdict)) {
                return false;
            }
            verdict.faults().messages().forEach(this::warn);
            context.problems()
                    .report(
                            TOPIC,
                            ProblemCode.TLS_SETTINGS_INVALID,
                            verdict.faults().messages());
            return true;
        } catch (IOException | OperationFailed notKnown) {
            LOG.atDebug()
                    .setCause(notKnown)
                    .log("could not determine whether the TLS settings prevent PostgreSQL from starting");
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
        TlsValidation.Result verdict =
                new TlsValidation(context, "review").validate(context.shared().current(), deadline);
        TlsFaults before = overridden();
        TlsFaults now =
                verdict.isLockout() ? verdict.faults() : verdict.faults().within(before);
        boolean hasChanged = put(new TlsValidation.Result(now, verdict.certificate(), verdict.isLockout()));
        if (hasChanged) {
            now.messages().forEach(this::warn);
        }
        List<String> problems = new ArrayList<>(now.messages());
        verdict.faults().reasons().forEach((part, reason) -> {
            if (!now.has(part)) {
                problems.add(
                        "PostgreSQL is still using previously loaded settings for TLS, but would not start with the current"
                                + " ones: " + reason);
            }
        });
        context.problems().report(TOPIC, ProblemCode.TLS_SETTINGS_INVALID, problems);
        return hasChanged;
    }

    private void warn(String sentence) {
        LOG.atWarn().addKeyValue("node", context.settings().node()).log(sentence);
    }

    /** Records after a reload that TLS is off, so that the other nodes do not have to discover it themselves. */
    public void recordIfDisabled(ServerSession session) throws SQLException {
        if (!session.isTrue("SELECT current_setting('ssl') = 'on'")) {
            context.tlsAcceptance().set(Optional.of(false));
        }
    }

    /** Writes the overrides. Returns true if anything changed. */
    private boolean put(TlsValidation.Result verdict) throws IOException {
        // An ALTER SYSTEM value would take precedence over the overrides.
        List<ForeignSetting> bySystem = new ManagedFiles(context)
                .removeFromAutoConfig(setting -> verdict.faults().covers(setting.name()));
        for (ForeignSetting setting : bySystem) {
            String message = "reset " + (setting.name().equals(TlsPart.SECRET) ? setting.name() : setting)
                    + ", because it prevents PostgreSQL from starting or from accepting connections; set it again after fixing the cause";
            warn(message);
            context.problems().reportTemporarily(ProblemCode.SETTING_REVERTED.remark(message));
        }
        String text = verdict.faults().text(configured(), verdict.certificate());
        return context.writer().writeChanged(context.files().tlsOverrides(), text.isEmpty() ? "" : text + lastLine())
                || !bySystem.isEmpty();
    }

    /**
     * Returns the last line of the override file: a hash that shows whether the TLS settings or their files have
     * changed since.
     */
    private String lastLine() throws IOException {
        return "# Of " + Integer.toHexString(fingerprint().hashCode()) + "\n";
    }

    private ConfiguredTls configured() throws IOException {
        return ConfiguredTls.read(
                context.settings().userConfig(),
                context.files().settings(),
                context.files().data());
    }

    private TlsFaults overridden() throws IOException {
        Path file = context.files().tlsOverrides();
        return Files.exists(file) ? TlsFaults.in(read(file)) : TlsFaults.NONE;
    }

    private static String read(Path file) throws IOException {
        return new String(SmallFiles.readAllBytes(file), StandardCharsets.UTF_8);
    }

    /**
     * Returns true if any of the user's TLS settings is overridden. Such a setting, for example a passphrase command,
     * may start working again without a change.
     */
    public boolean hasOverrides() throws IOException {
        return !overridden().isNone();
    }

    /** Returns a value that changes whenever anything changes that affects TLS on a running server. */
    public String state() throws IOException {
        return fingerprint() + overridden();
    }

    /**
     * Returns a fingerprint of the TLS settings and of the files that they name, which also changes with file modes and
     * owners.
     */
    private String fingerprint() throws IOException {
        ConfiguredTls configured = configured();
        StringBuilder fingerprint = new StringBuilder(new TreeMap<>(configured.values()).toString());
        Stream.concat(
                        context.settings().certificate().stream(),
                        configured.paths(context.files().data()).stream())
                .forEach(file -> fingerprint.append(file).append(fingerprintOf(file)));
        return fingerprint.toString();
    }

    private static String fingerprintOf(Path file) {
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
    public boolean isDefault() throws IOException {
        return configured().values().isEmpty()
                && overridden().isNone()
                && context.settings()
                        .certificate()
                        .filter(file -> !Files.isReadable(file))
                        .isEmpty();
    }
}
