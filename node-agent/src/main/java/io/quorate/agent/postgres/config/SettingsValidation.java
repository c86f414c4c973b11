package io.quorate.agent.postgres.config;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.common.SecretMask;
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
public final class SettingsValidation {
    private static final Pattern LOG_MESSAGE = Pattern.compile("(LOG|ERROR|FATAL|HINT):\\s+(.*)");
    private static final Pattern SUMMARY = Pattern.compile("configuration file \"[^\"]*\" contains errors.*");

    private static final String ENCRYPTION = "ssl";
    private static final List<String> ENCRYPTION_FILES =
            List.of("ssl_cert_file", "ssl_key_file", "ssl_ca_file", "ssl_crl_file");

    private final ServerContext context;

    public SettingsValidation(ServerContext context) {
        this.context = context;
    }

    /**
     * Returns PostgreSQL's error messages for the settings. The list is also empty if no server has ever been started
     * on this node, because validation is not possible yet.
     */
    public List<String> problems(PostgresSettings settings, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        // A server start and a settings change may run concurrently.
        synchronized (context.shared()) {
            return Files.exists(context.files().minimums()) ? read(settings, deadline) : List.of();
        }
    }

    /** Returns whether this node's own files, such as postgresql.auto.conf, cause these problems even without any cluster-wide parameter. */
    boolean areCausedByLocalFiles(List<String> found, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        return problems(PostgresSettings.NONE, deadline).containsAll(found);
    }

    /**
     * Returns the errors that the programs of another major version report for this node's configuration.
     *
     * @param data the data directory whose postgresql.auto.conf applies
     */
    public List<String> problemsWith(PostgresPrograms programs, int majorVersion, Path data, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        synchronized (context.shared()) {
            ServerFiles candidate =
                    new ServerFiles(context.files().data(), context.files().validationDirectory());
            Path config = candidate.config();
            context.writer().makeDirectory(candidate.state());
            ServerFiles used = new ServerFiles(data, context.files().state());
            context.writer().writeForThisRun(config, new ManagedConfig(context.settings(), used).text(majorVersion));
            ProgramRun run = programs.readConfiguration(config, "wal_level", deadline);
            return run.isSuccess() ? List.of() : errors(run, config);
        }
    }

    private List<String> read(PostgresSettings settings, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        ServerFiles candidate =
                new ServerFiles(context.files().data(), context.files().validationDirectory());
        Path shared = candidate.settings();
        Path config = candidate.config();
        String text = SettingsText.of(new SettingsVersion(0, settings, "", 0));
        int version = DataDirectoryProbe.majorVersion(context.files().data())
                .orElseThrow(
                        () -> new OperationFailed("could not validate the settings: this node has no data directory"));
        context.writer().makeDirectory(candidate.state());
        context.writer().writeForThisRun(shared, text);
        new ServedTls(context).writeForValidation(candidate);
        context.writer()
                .writeForThisRun(
                        config, new ManagedConfig(context.settings(), context.files()).text(version, candidate));
        ProgramRun run = context.programs().readConfiguration(config, "wal_level", deadline);
        if (!run.isSuccess()) {
            return errors(run, shared);
        }
        List<String> problems = new ArrayList<>();
        addSmallWalSizes(settings, config, problems, deadline);
        if (settings.hasLogicalSlots() && !run.output().strip().endsWith(SettingsRules.LOGICAL)) {
            problems.add(
                    "logical replication slots require wal_level=logical; set it and restart the cluster before adding a slot");
        }
        if (!tlsParameters(settings)
                        .equals(tlsParameters(context.shared().recorded().settings()))
                && value(config, ENCRYPTION, deadline).equals("on")) {
            addUnreadable(config, problems, deadline);
            if (problems.isEmpty()) {
                problems.addAll(new TlsValidation(context, "new")
                        .validate(text, deadline)
                        .faults()
                        .reasonsOf(tlsParameters(settings).keySet()));
            }
        }
        return problems;
    }

    /**
     * Returns the TLS parameters among the settings. They are validated only when they change, so that recorded values
     * do not block other changes; a node without the files overrides them.
     */
    private static Map<String, String> tlsParameters(PostgresSettings settings) {
        return settings.parameters().entrySet().stream()
                .filter(setting -> setting.getKey().startsWith(ENCRYPTION))
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    /** Adds a problem for each unreadable TLS file. PostgreSQL itself reports these only when it starts. */
    private void addUnreadable(Path config, List<String> problems, Deadline deadline)
            throws OperationFailed, InterruptedException {
        for (String parameter : ENCRYPTION_FILES) {
            String file = value(config, parameter, deadline);
            Path path = context.files().data().resolve(file);
            if (!file.isEmpty() && !(Files.isRegularFile(path) && Files.isReadable(path))) {
                problems.add(parameter + ": file " + path + " is missing or unreadable");
            }
        }
    }

    /** Adds a problem for each WAL size below two segments. PostgreSQL accepts it at a reload, but then does not start. */
    private void addSmallWalSizes(PostgresSettings settings, Path config, List<String> problems, Deadline deadline)
            throws OperationFailed, InterruptedException {
        long megabytes =
                2 * (DataDirectoryProbe.walSegmentBytes(context.files()).orElse(0L) >> 20);
        for (String name : List.of("min_wal_size", "max_wal_size")) {
            if (settings.parameters().containsKey(name) && Long.parseLong(value(config, name, deadline)) < megabytes) {
                problems.add(name + " must be at least " + megabytes + "MB, which is twice wal_segment_size");
            }
        }
    }

    private String value(Path config, String parameter, Deadline deadline)
            throws OperationFailed, InterruptedException {
        return context.programs().configured(config, parameter, deadline);
    }

    /**
     * Extracts the error messages from the output of {@code postgres}.
     *
     * @param candidate the temporary file used for validation; its location is removed from the messages, whereas that of
     *     any other file, such as the user's, is kept
     */
    private static List<String> errors(ProgramRun run, Path candidate) {
        Pattern location =
                Pattern.compile(" in file " + Pattern.quote('"' + candidate.toString() + '"') + " line [0-9]+");
        List<String> errors = new ArrayList<>();
        SecretMask.text(run.output()).lines().forEach(line -> {
            Matcher matcher = LOG_MESSAGE.matcher(line);
            if (matcher.find() && !SUMMARY.matcher(matcher.group(2)).matches()) {
                String message = location.matcher(matcher.group(2)).replaceAll("");
                int last = errors.size() - 1;
                if (matcher.group(1).equals("HINT") && last >= 0) {
                    errors.set(last, errors.get(last) + ". " + message);
                } else {
                    errors.add(message);
                }
            }
        });
        return errors.isEmpty() ? List.of("postgres " + run.summary()) : errors;
    }
}
