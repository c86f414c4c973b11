package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.SettingsCopy;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes all files that a server start needs: the password file, and a configuration that rejects clients and has no
 * upstream.
 */
public final class ManagedFiles {
    /** Earlier versions of the agent wrote these lines. They are replaced without being reported as a user's change. */
    private static final Set<String> EARLIER_LINES = Set.of(
            "wal_receiver_create_temp_slot = 'off'",
            "wal_receiver_status_interval = '10s'",
            "wal_receiver_status_interval = '2s'",
            "wal_receiver_timeout = '5s'",
            "wal_receiver_timeout = '60s'",
            "wal_retrieve_retry_interval = '100ms'",
            "wal_sender_timeout = '5s'");

    /** The parameters with which a copy of a source would change that source's WAL archive. */
    public static final Set<String> ARCHIVING = Set.of(
            "archive_mode", "archive_command", "archive_library", "archive_cleanup_command", "recovery_end_command");

    private static final Logger LOG = LoggerFactory.getLogger(ManagedFiles.class);

    private final ServerContext context;

    public ManagedFiles(ServerContext context) {
        this.context = context;
    }

    public void writeForStart() throws IOException, OperationFailed {
        context.writer().makeDirectory(context.files().state());
        context.writer().makeDirectory(context.files().socketDirectory());
        context.writer().makeDirectory(context.files().logDirectory());
        context.userFiles().createIfMissing(context.cluster().standby().isPresent() ? ARCHIVING : Set.of());
        context.userFiles().requireReadable();
        if (Files.notExists(context.files().config())) {
            saveMigratedConfiguration(context.files().data());
            prepareFirstStart();
            if (context.cluster().standby().isPresent()) {
                cleanAutoConfig(context.files().data());
            }
        }
        int version = DataDirectoryProbe.majorVersion(context.files().data())
                .orElseThrow(() -> new OperationFailed(
                        "could not read PG_VERSION in " + context.files().data()));
        synchronized (context.live()) {
            // Create the optional files, because PostgreSQL logs a missing file at every reload.
            context.live().writeFloors(context.live().floors());
            context.live().createSlotFiles();
            context.shared().createIfMissing();
            ReplicationTimeouts timeouts = new ReplicationTimeouts(context);
            timeouts.setInRecovery(true);
            timeouts.inheritServerWideLimit();
            new ServedTls(context).prepareStart();
            context.writer().write(context.files().config(), configText(version));
        }
        var _ = writeIdent();
        context.live().reset();
        writePassFile();
        cleanAutoConfig(context.files().data());
        context.problems()
                .report(
                        "user configuration",
                        ProblemCode.CONFIGURATION_SUSPECT,
                        context.userFiles().prepareConfig());
        context.problems()
                .report(
                        ForeignSettings.TOPIC,
                        ProblemCode.SETTING_IGNORED,
                        context.userFiles().overridden());
    }

    /**
     * Saves the cluster-wide settings in the data directory before this node's first start. That start overwrites the
     * record of the server's previous configuration, so if it fails and the bootstrap is repeated, the copy is the only
     * source. Also removes ALTER SYSTEM values that came from another server and would override cluster-wide
     * parameters.
     */
    private void prepareFirstStart() throws IOException {
        SettingsVersion recorded = context.shared().recorded();
        if (recorded.number() > 0) {
            PostgresSettings clusterWide = recorded.settings();
            var _ = context.writer().writeChanged(context.files().settingsCopy(), SettingsCopy.text(clusterWide));
            removeOverrides(context.files().data());
        }
    }

    /** Keeps a copy of a source from bringing back ALTER SYSTEM values that cluster-wide parameters have replaced. */
    public void removeOverridesOfSource(Path data) throws IOException {
        if (context.cluster().isFollowing()) {
            removeOverrides(data);
        }
    }

    private void removeOverrides(Path data) throws IOException {
        Set<String> clusterWide =
                context.shared().recorded().settings().parameters().keySet();
        for (ForeignSetting removed : rewriteAutoConfig(
                data, text -> AutoConfig.without(text, setting -> clusterWide.contains(setting.name())))) {
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("parameter", removed.name())
                    .log("removed an ALTER SYSTEM setting that would override a cluster-wide parameter");
        }
    }

    /**
     * Restores the generated configuration file of a running server. Returns true if the file differed from what this
     * agent writes, so that a reload is needed.
     *
     * @param changed receives each setting that was written to the file outside Quorate
     */
    boolean restoreConfig(Consumer<ForeignSetting> changed) throws IOException {
        Optional<Integer> version =
                DataDirectoryProbe.majorVersion(context.files().data());
        Path file = context.files().config();
        if (version.isEmpty()) {
            return false;
        }
        synchronized (context.live()) {
            String wanted = configText(version.get());
            String found = Files.exists(file) ? new String(SmallFiles.readAllBytes(file), StandardCharsets.UTF_8) : "";
            if (found.equals(wanted)) {
                return false;
            }
            context.live().writeFloors(context.live().floors());
            context.live().createSlotFiles();
            var _ = new ServedTls(context).prepare();
            new ReplicationTimeouts(context).inheritServerWideLimit();
            context.writer().write(file, wanted);
            Set<String> lines = wanted.lines().collect(Collectors.toSet());
            found.lines()
                    .filter(line -> !lines.contains(line) && !EARLIER_LINES.contains(line))
                    .filter(line -> !line.equals(ArchivePlaceholder.LINE.strip()))
                    .forEach(line -> ConfigText.nameIn(line)
                            .ifPresent(name -> changed.accept(
                                    new ForeignSetting(name, ConfigText.valueIn(line), file.toString()))));
            return true;
        }
    }

    private String configText(int version) throws IOException {
        return new ManagedConfig(context.settings(), context.files(), new ArchivePlaceholder(context).defaults())
                .text(version);
    }

    /**
     * Removes the {@link ArchivePlaceholder} from the generated file if it is no longer allowed, without waiting for the
     * periodic check. Returns true if a reload is needed.
     */
    public boolean withdrawArchivePlaceholder() throws IOException {
        synchronized (context.live()) {
            Path file = context.files().config();
            String found = Files.exists(file) ? RawText.read(file) : "";
            boolean isDue = found.contains(ArchivePlaceholder.LINE) && !new ArchivePlaceholder(context).isAllowed();
            if (isDue) {
                context.writer().write(file, RawText.bytes(found.replace(ArchivePlaceholder.LINE, "")));
            }
            return isDue;
        }
    }

    /** Writes pg_ident.conf. Returns true if a reload is needed. */
    public boolean writeIdent() throws IOException {
        Path shared = context.files().clusterIdentMappings();
        String lines = Files.exists(shared) ? SmallFiles.readString(shared) : "";
        return context.writer()
                .writeChanged(
                        context.files().ident(),
                        HbaText.ident(
                                context.account().osUsers(), context.settings().superuser(), lines));
    }

    /** Writes the password file that the server and PostgreSQL's programs use to connect to other nodes. */
    public void writePassFile() throws IOException, OperationFailed {
        // An operation and a periodic check may run concurrently.
        synchronized (context.live()) {
            context.writer().makeDirectory(context.files().state());
            context.writer()
                    .writeChanged(context.files().passwords(), context.secrets().passFile());
        }
    }

    /**
     * Removes disallowed settings from postgresql.auto.conf, whether ALTER SYSTEM wrote them on this node or on the
     * node that the directory was copied from.
     */
    public void cleanAutoConfig(Path data) throws IOException {
        ForeignSettings foreign = new ForeignSettings(context);
        rewriteAutoConfig(data, AutoConfig::clean).forEach(foreign::reportReset);

        if (context.cluster().isFollowing() || isMigratedInPlace(data)) {
            rewriteAutoConfig(data, text -> AutoConfig.without(text, setting -> ARCHIVING.contains(setting.name())))
                    .forEach(removed -> LOG.atWarn()
                            .log(
                                    "removed {} from postgresql.auto.conf, because it may name the source's WAL archive",
                                    removed.name()));
        }
    }

    void removeFromAutoConfig(String name) throws IOException {
        List<ForeignSetting> _ = removeFromAutoConfig(setting -> name.equalsIgnoreCase(setting.name()));
    }

    /** Removes the matching settings from postgresql.auto.conf, and returns them. */
    List<ForeignSetting> removeFromAutoConfig(Predicate<ForeignSetting> isUnwanted) throws IOException {
        return rewriteAutoConfig(context.files().data(), text -> AutoConfig.without(text, isUnwanted));
    }

    /** Only an adopted directory has run a server before this node's first start. */
    private boolean isMigratedInPlace(Path data) {
        return context.cluster().standby().isPresent()
                && Files.notExists(context.files().config())
                && Files.exists(data.resolve("postmaster.opts"));
    }

    /** Saves the configuration of a former source host before its first change, so that a detach can restore it. */
    private void saveMigratedConfiguration(Path data) throws IOException {
        synchronized (context.live()) {
            if (data.equals(context.files().data()) && isMigratedInPlace(data)) {
                new OriginalConfiguration(context).saveForHost();
            }
        }
    }

    /** Rewrites postgresql.auto.conf in the given data directory, and returns the removed settings. */
    private List<ForeignSetting> rewriteAutoConfig(Path data, Function<String, AutoConfig> change) throws IOException {
        saveMigratedConfiguration(data);
        // An operation and a periodic check may run concurrently.
        synchronized (context.live()) {
            Path file = data.resolve(ServerFiles.AUTO_CONFIG);
            if (Files.notExists(file)) {
                return List.of();
            }
            AutoConfig changed = change.apply(RawText.read(file));
            if (!changed.removed().isEmpty()) {
                context.writer().write(file, RawText.bytes(changed.kept()));
            }
            return changed.removed();
        }
    }
}
