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
 * How this node's server offers TLS: with its users' certificate, else with the node's own. PostgreSQL does not start with a certificate that is
 * not whole, though it goes on when one breaks under it. So what keeps it down is passed over, told, and taken again when it is whole.
 */
public final class ServedTls {
    private static final Logger LOG = LoggerFactory.getLogger(ServedTls.class);
    private static final String TOPIC = "TLS";

    private final ServerContext on;

    public ServedTls(ServerContext on) {
        this.on = on;
    }

    /**
     * Writes what a start reads. Runs no program: whether the server takes its settings shows when it is started. What was passed over is tried again
     * where anything of it has changed.
     */
    void prepareStart() throws IOException {
        Path file = on.files().tlsPassedOver();
        if (Files.notExists(file) || !read(file).endsWith(lastLine())) {
            on.writer().writeForThisRun(file, "");
        }
        boolean unused = prepare();
        if (configured().isOff(on.settings().certificate().isPresent())) {
            // Standbys come as soon as it is primary, and need not find out.
            on.takenTls().told(Optional.of(false));
        }
        on.problems()
                .report(TOPIC, ProblemCode.TLS_SETTINGS_INVALID, passedOver().sentences());
    }

    /**
     * The same for a server that runs.
     *
     * @return true when something has changed and has to be reloaded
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

    /** The same for settings that are tried: a PostgreSQL that cannot encrypt would refuse them all. */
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

    /** Those settings lie there already; nothing is passed over. */
    ConfiguredTls writeTried(ServerFiles tried, Optional<Path> own) throws IOException {
        Path data = on.files().data();
        ConfiguredTls configured = ConfiguredTls.read(on.settings().userConfig(), tried.settings(), data);
        on.writer().writeForThisRun(tried.tls(), configured.defaults(own, data));
        on.writer().writeForThisRun(tried.tlsPassedOver(), "");
        return configured;
    }

    /** After a start that has failed: true when another attempt makes sense. */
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
            LOG.atDebug().setCause(notKnown).log("whether TLS keeps PostgreSQL down cannot be told");
            return false;
        }
    }

    /**
     * Judges anew what a running server would start with. What is whole again it takes with the next reload. What has broken under it is told: it
     * goes on with what it has loaded.
     *
     * @return true when something has changed and has to be reloaded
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
                        "PostgreSQL goes on with the settings for TLS that it has loaded, and would not start with those"
                                + " of now: " + reason);
            }
        });
        on.problems().report(TOPIC, ProblemCode.TLS_SETTINGS_INVALID, problems);
        return hasChanged;
    }

    private void warn(String sentence) {
        LOG.atWarn().addKeyValue("node", on.settings().node()).log(sentence);
    }

    /** After a reload: the other nodes need not find out by themselves that it has been switched off. */
    public void noticeOff(ServerSession session) throws SQLException {
        if (!session.isTrue("SELECT current_setting('ssl') = 'on'")) {
            on.takenTls().told(Optional.of(false));
        }
    }

    /** True when something else stands there now. */
    private boolean put(TlsTrial.Verdict verdict) throws IOException {
        // It would win over every file.
        List<ForeignSetting> bySystem = new ManagedFiles(on)
                .removeFromAutoConfig(setting -> verdict.faults().covers(setting.name()));
        for (ForeignSetting setting : bySystem) {
            String told = "took back " + (setting.name().equals(TlsPart.SECRET) ? setting.name() : setting)
                    + ", with which PostgreSQL does not start, or lets nobody in: set it again when that is put right";
            warn(told);
            on.problems().tellForAWhile(ProblemCode.SETTING_REVERTED.remark(told));
        }
        String text = verdict.faults().text(configured(), verdict.certificate());
        return on.writer().writeChanged(on.files().tlsPassedOver(), text.isEmpty() ? "" : text + lastLine())
                || !bySystem.isEmpty();
    }

    /** By which it shows that nothing has changed since. */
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

    /** Whether something of the users' is not used: it may work again without a change, such as a command for a passphrase. */
    public boolean passesOver() throws IOException {
        return !passedOver().isNone();
    }

    /** Changes with all that a running server's TLS depends on. */
    public String state() throws IOException {
        return looks() + passedOver();
    }

    /** Settings, and the files that they name, with their modes and owners. */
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

    /** Users have said nothing of TLS, and the node's own certificate is there: that needs no trial. */
    public boolean isPlain() throws IOException {
        return configured().values().isEmpty()
                && passedOver().isNone()
                && on.settings()
                        .certificate()
                        .filter(file -> !Files.isReadable(file))
                        .isEmpty();
    }
}
