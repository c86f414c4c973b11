package io.quorate.agent.feature.support;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.ConfigSource;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.config.SecretFiles;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ConfigTree;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.service.RecentLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Collects this node's configuration and log. No file is copied: each is parsed, and written again from its harmless
 * parts. Keys, the server log and pgBackRest's configuration are not read.
 */
public final class SupportFiles {
    private static final int MAX_CHARACTERS = 256 << 10;
    private static final Duration PROGRAM_TIMEOUT = Duration.ofSeconds(5);

    /** Matches names, numbers, addresses and paths, but not a hook that was mistakenly given arguments. */
    private static final Pattern PLAIN_SETTING = Pattern.compile("[\\w./:,\\[\\]-]*");

    private final WordFilter words;
    private final ConfigFilter filter;
    private final Map<String, String> files = new TreeMap<>();
    private final List<String> errors = new ArrayList<>();

    @FunctionalInterface
    private interface Content {
        String read() throws IOException, ConfigException;
    }

    private SupportFiles(WordFilter words) {
        this.words = words;
        this.filter = new ConfigFilter(words);
    }

    /** Collects the files. Those that cannot be read are listed in {@code errors.txt}. */
    public static SupportFiles collect(ConfigSource source, ClusterState state)
            throws IOException, InterruptedException {
        SupportFiles all = new SupportFiles(new WordFilter());
        AgentConfig config = source.atStart().config();
        state.members().values().forEach(all::allow);
        all.add("agent-settings-at-start.txt", () -> all.agentSettings(source.atStart()));
        all.add("agent-settings.txt", () -> all.agentSettings(source.readAgain()));
        if (config.postgres().isPresent()) {
            all.addServer(config.toServerSettings());
        }
        all.add("cluster-settings.txt", () -> all.clusterSettings(state.settingsVersions()));
        all.add(
                "platform.txt",
                () -> Stream.of("java.vendor", "java.version", "os.name", "os.version", "os.arch")
                        .map(name -> name + ": " + System.getProperty(name) + "\n")
                        .collect(Collectors.joining()));
        // Free text comes last, when the filter knows all configured values.
        all.add("agent.log", () -> all.words.apply(RecentLog.text()) + "\n");
        if (!all.errors.isEmpty()) {
            all.add("errors.txt", () -> all.words.apply(String.join("\n", all.errors)) + "\n");
        }
        return all;
    }

    /** Returns the redacted files by name. */
    public Map<String, String> files() {
        return Map.copyOf(files);
    }

    /** Returns the filter for any other text of this node. */
    public WordFilter words() {
        return words;
    }

    private void add(String name, Content content) {
        try {
            String text = content.read();
            int excess = text.length() - MAX_CHARACTERS;
            files.put(
                    name,
                    excess <= 0
                            ? text
                            : "# The beginning is omitted.\n" + text.substring(text.indexOf('\n', excess) + 1));
        } catch (IOException e) {
            errors.add(name + ": " + e);
        } catch (ConfigException e) {
            // The messages quote the invalid lines.
            errors.add(name + ": the agent configuration file is invalid; run 'quorate-agent check'");
        }
    }

    private void allow(Member member) {
        words.allow(String.join(
                " ",
                member.id().name(),
                member.raftAddress(),
                member.apiAddress(),
                member.postgresAddress(),
                member.placement().site()));
    }

    private String agentSettings(LoadedConfig config) {
        StringBuilder text = new StringBuilder();
        for (LoadedConfig.EffectiveValue each : config.values()) {
            boolean isPlain = PLAIN_SETTING.matcher(each.value()).matches();
            if (!isPlain) {
                words.deny(each.value());
            }
            text.append(
                    each.path() + ": " + (isPlain ? each.value() : WordFilter.REMOVED) + "  # " + each.source() + "\n");
        }
        words.allow(text.toString());
        return text.toString();
    }

    private void addServer(ServerConfig server) throws InterruptedException {
        allowParameterNames(server.binaries());
        for (String name : SecretFiles.NAMES) {
            try {
                words.deny(read(server.secrets().resolve(name))
                        .replace("\uFEFF", "")
                        .strip());
            } catch (IOException e) {
                errors.add(e.toString());
            }
        }
        ServerFiles managed = new ServerFiles(server.data(), server.state());
        add("postgresql.conf", () -> parameters(managed.config()));
        add(ServerFiles.AUTO_CONFIG, () -> parameters(server.data().resolve(ServerFiles.AUTO_CONFIG)));
        add("pg_hba.conf", () -> filter.rules(read(managed.hba())));
        add("pg_hba.user.conf", () -> filter.rules(read(server.userHba())));
        add("pg_ident.conf", () -> filter.rules(read(managed.ident())));
    }

    /** Adds the names and descriptions of the built-in parameters. The program reads no configuration for this. */
    private void allowParameterNames(Path binaries) throws InterruptedException {
        try {
            Collection<String> lines = new ConcurrentLinkedQueue<>();
            ProgramRun run = new Programs()
                    .run(
                            List.of(binaries.resolve("postgres").toString(), "--describe-config"),
                            Map.of(),
                            PROGRAM_TIMEOUT,
                            lines::add);
            if (run.isSuccess()) {
                lines.forEach(words::allow);
            } else {
                errors.add("postgres --describe-config " + run.summary());
            }
        } catch (IOException e) {
            errors.add(e.toString());
        }
    }

    private String parameters(Path file) throws IOException {
        requireReadable(file);
        StringBuilder text = new StringBuilder();
        for (ConfigTree.Line line : ConfigTree.linesOf(file)) {
            text.append(filter.parameter(
                            line.content().name(),
                            RawText.readable(line.content().value())))
                    .append("  # " + line.file().getFileName() + ":" + line.number() + "\n");
        }
        return text.toString();
    }

    private String clusterSettings(List<SettingsVersion> versions) {
        StringBuilder text = new StringBuilder();
        for (SettingsVersion version : versions) {
            PostgresSettings settings = version.settings();
            text.append("# Version " + version.number() + "\n");
            settings.parameters()
                    .forEach((name, value) ->
                            text.append(filter.parameter(name, value)).append('\n'));
            text.append(filter.rules(String.join("\n", settings.hbaLines())))
                    .append(filter.rules(String.join("\n", settings.identLines())));
            settings.slots().forEach(slot -> words.allow(slot.name()));
        }
        return text.toString();
    }

    private static String read(Path file) throws IOException {
        requireReadable(file);
        return RawText.readable(RawText.read(file));
    }

    private static void requireReadable(Path file) throws IOException {
        if (!Files.isRegularFile(file) || !Files.isReadable(file) || Files.size(file) > 4L * MAX_CHARACTERS) {
            throw new IOException(file + " is not a readable file of at most 1MB");
        }
    }
}
