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

/** Has this node's PostgreSQL read settings as for a start, in files that no server uses. */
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

    /** Sentences, in PostgreSQL's words; none also where no server has ever been started: there is nothing yet that could judge. */
    public List<String> problems(PostgresSettings settings, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        // A start and a change may meet.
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
     * Whether the programs of another major release would take the configuration that this node has.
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
                .orElseThrow(() -> new OperationFailed("there is no data directory to try them with"));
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
            problems.add("logical slots need wal_level=logical: set that, and restart, before you add one");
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

    /** What is recorded hinders no other change: a node without those files passes them over. */
    private static Map<String, String> ofEncryption(PostgresSettings settings) {
        return settings.parameters().entrySet().stream()
                .filter(setting -> setting.getKey().startsWith(ENCRYPTION))
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    /** Files for encrypted connections, of which PostgreSQL says only when it starts that it cannot do without them. */
    private void addUnreadable(Path config, List<String> problems, Deadline deadline)
            throws OperationFailed, InterruptedException {
        for (String parameter : ENCRYPTION_FILES) {
            String file = value(config, parameter, deadline);
            Path path = on.files().data().resolve(file);
            if (!file.isEmpty() && !(Files.isRegularFile(path) && Files.isReadable(path))) {
                problems.add(parameter + ": there is no file " + path + " that can be read");
            }
        }
    }

    private String value(Path config, String parameter, Deadline deadline)
            throws OperationFailed, InterruptedException {
        return on.programs().configured(config, parameter, deadline);
    }

    /** @param tried a file for this trial only: of another one, such as the user's, people are told the place */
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
