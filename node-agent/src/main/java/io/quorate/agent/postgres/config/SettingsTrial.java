package io.quorate.agent.postgres.config;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Validates settings by having this node's PostgreSQL parse them as it would at startup, using files that no server
 * reads.
 */
public final class SettingsTrial {
    private static final Pattern COMPLAINT = Pattern.compile("(LOG|ERROR|FATAL|HINT):\\s+(.*)");
    private static final Pattern SUMMARY = Pattern.compile("configuration file \"[^\"]*\" contains errors.*");

    private static final String ENCRYPTION = "ssl";
    private static final List<String> ENCRYPTION_FILES =
            List.of("ssl_cert_file", "ssl_key_file", "ssl_ca_file", "ssl_crl_file");

    private final ServerContext on;

    public SettingsTrial(ServerContext on) {
        this.on = on;
    }

    /**
     * Returns PostgreSQL's error messages for the settings. The list is also empty if no server has ever been started
     * on this node, because validation is not possible yet.
     */
    public List<String> problems(PostgresSettings settings, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        // A server start and a settings change may run concurrently.
        synchronized (on.shared()) {
            return Files.exists(on.files().minimums()) ? read(settings, deadline) : List.of();
        }
    }

    /** Returns whether this node's own files, such as postgresql.auto.conf, cause these problems even without any cluster-wide parameter. */
    boolean areOfOwnFiles(List<String> found, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        return problems(PostgresSettings.NONE, deadline).containsAll(found);
    }

    /**
     * Returns the errors that the programs of another major version report for this node's configuration.
     *
     * @param data the data directory whose postgresql.auto.conf applies
     */
    public List<String> problemsWith(PostgresPrograms programs, int release, Path data, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        synchronized (on.shared()) {
            ServerFiles tried = new ServerFiles(on.files().data(), on.files().trial());
            Path config = tried.config();
            on.writer().makeDirectory(tried.state());
            ServerFiles used = new ServerFiles(data, on.files().state());
            on.writer().writeForThisRun(config, new ManagedConfig(on.settings(), used).text(release));
            ProgramRun run = programs.readConfiguration(config, "wal_level", deadline);
            return run.isSuccess() ? List.of() : complaints(run, config);
        }
    }

    private List<String> read(PostgresSettings settings, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        ServerFiles tried = new ServerFiles(on.files().data(), on.files().trial());
        Path shared = tried.settings();
        Path config = tried.config();
        String text = SettingsText.of(new SettingsVersion(0, settings, "", 0));
        int version = DataDirectoryLook.majorVersion(on.files().data())
                .orElseThrow(() -> new OperationFailed("could not validate the settings: this node has no data directory"));
        on.writer().makeDirectory(tried.state());
        on.writer().writeForThisRun(shared, text);
        new ServedTls(on).writeTried(tried);
        on.writer().writeForThisRun(config, new ManagedConfig(on.settings(), on.files()).text(version, tried));
        ProgramRun run = on.programs().readConfiguration(config, "wal_level", deadline);
        if (!run.isSuccess()) {
            return complaints(run, shared);
        }
        List<String> problems = new ArrayList<>();
        if (settings.hasLogicalSlots() && !run.output().strip().endsWith(SettingsRules.LOGICAL)) {
            problems.add("logical replication slots require wal_level=logical; set it and restart the cluster before adding a slot");
        }
        if (!ofEncryption(settings).equals(ofEncryption(on.shared().recorded().settings()))
                && value(config, ENCRYPTION, deadline).equals("on")) {
            addUnreadable(config, problems, deadline);
            if (problems.isEmpty()) {
                problems.addAll(new TlsTrial(on, "new")
                        .judge(text, deadline)
                        .faults()
                        .reasonsOf(ofEncryption(settings).keySet()));
            }
        }
        return problems;
    }

    /**
     * Returns the TLS parameters among the settings. They are validated only when they change, so that recorded values
     * do not block other changes; a node without the files overrides them.
     */
    private static Map<String, String> ofEncryption(PostgresSettings settings) {
        return settings.parameters().entrySet().stream()
                .filter(setting -> setting.getKey().startsWith(ENCRYPTION))
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    /** Adds a problem for each unreadable TLS file. PostgreSQL itself reports these only when it starts. */
    private void addUnreadable(Path config, List<String> problems, Deadline deadline)
            throws OperationFailed, InterruptedException {
        for (String parameter : ENCRYPTION_FILES) {
            String file = value(config, parameter, deadline);
            Path path = on.files().data().resolve(file);
            if (!file.isEmpty() && !(Files.isRegularFile(path) && Files.isReadable(path))) {
                problems.add(parameter + ": file " + path + " is missing or unreadable");
            }
        }
    }

    private String value(Path config, String parameter, Deadline deadline)
            throws OperationFailed, InterruptedException {
        return on.programs().configured(config, parameter, deadline);
    }

    /**
     * Extracts the error messages from the output of {@code postgres}.
     *
     * @param tried the temporary file used for validation; its location is removed from the messages, whereas that of
     *     any other file, such as the user's, is kept
     */
    private static List<String> complaints(ProgramRun run, Path tried) {
        Pattern place = Pattern.compile(" in file " + Pattern.quote('"' + tried.toString() + '"') + " line [0-9]+");
        List<String> complaints = new ArrayList<>();
        run.output().lines().forEach(line -> {
            Matcher matcher = COMPLAINT.matcher(line);
            if (matcher.find() && !SUMMARY.matcher(matcher.group(2)).matches()) {
                String words = place.matcher(matcher.group(2)).replaceAll("");
                int last = complaints.size() - 1;
                if (matcher.group(1).equals("HINT") && last >= 0) {
                    complaints.set(last, complaints.get(last) + ". " + words);
                } else {
                    complaints.add(words);
                }
            }
        });
        return complaints.isEmpty() ? List.of("postgres " + run.summary()) : complaints;
    }
}
