package io.quorate.agent.config;

import io.quorate.agent.config.SettingValues.Found;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Reads an agent's YAML file: strictly, and with all problems told at once. */
public final class ConfigFile {
    private final Path file;
    private final Optional<String> draft;
    private final boolean isAuthorityAwaited;
    private final Map<String, String> environment;
    private final PostgresBinaries binaries;
    private final Problems problems = new Problems();

    private ConfigFile(
            Path file,
            Optional<String> draft,
            boolean isAuthorityAwaited,
            Map<String, String> environment,
            PostgresBinaries binaries) {
        this.file = file;
        this.draft = draft;
        this.isAuthorityAwaited = isAuthorityAwaited;
        this.environment = Map.copyOf(environment);
        this.binaries = binaries;
    }

    /**
     * The configuration that the file and the variables of the environment give together, with origins and warnings.
     *
     * @throws ConfigException naming every problem
     */
    public static LoadedConfig read(Path file, Map<String, String> environment) throws ConfigException {
        return read(file, environment, PostgresBinaries.ofThisMachine(environment));
    }

    static LoadedConfig read(Path file, Map<String, String> environment, PostgresBinaries binaries)
            throws ConfigException {
        return new ConfigFile(file, Optional.empty(), false, environment, binaries).read();
    }

    /**
     * The same for a node that is only now given its secrets, with an authority among them.
     *
     * @param draft what the file is to say; empty where it is there already
     */
    public static LoadedConfig readAhead(Path file, Optional<String> draft, Map<String, String> environment)
            throws ConfigException {
        return new ConfigFile(file, draft, true, environment, PostgresBinaries.ofThisMachine(environment)).read();
    }

    private LoadedConfig read() throws ConfigException {
        YamlNode.Section root = document();
        EnvironmentOverrides overrides = new EnvironmentOverrides(environment, problems);
        Map<String, Found> texts = new LinkedHashMap<>(
                new SectionReader(file.toString(), Schema.OF_A_NODE, "", Set.of(Schema.PEERS), problems).read(root));
        texts.putAll(overrides.read(Schema.OF_A_NODE));
        SettingValues values = new SettingValues(file.toString(), "", problems);
        values.readAll(Schema.OF_A_NODE, texts);
        return new ConfigAssembly(values, peers(root, overrides), problems, binaries, isAuthorityAwaited).assemble();
    }

    private YamlNode.Section document() throws ConfigException {
        Optional<YamlNode> root = new YamlReader(file.toString(), problems).read(text());
        // A document that does not parse has no keys to check: more messages would only hide the one that counts.
        problems.throwIfAny();
        if (root.isPresent() && root.get() instanceof YamlNode.Section section) {
            return section;
        }
        String found = root.map(YamlNode::description).orElse("empty");
        problems.add(
                file.toString(),
                "",
                "is " + found + ": allowed is a YAML file of settings (see quorate-agent.example.yaml)");
        problems.throwIfAny();
        throw new IllegalStateException("a problem was added above");
    }

    private String text() throws ConfigException {
        try {
            return draft.isPresent() ? draft.get() : YamlText.read(file);
        } catch (NoSuchFileException e) {
            throw new ConfigException(List.of(file + ": does not exist: name the agent's YAML file with --config,"
                    + " or have 'quorate-agent init' or 'join' make it"));
        } catch (IOException e) {
            throw new ConfigException(List.of(file + ": cannot be read: " + e));
        }
    }

    private List<SettingValues> peers(YamlNode.Section root, EnvironmentOverrides overrides) {
        Optional<String> fromEnvironment = overrides.peers();
        if (fromEnvironment.isPresent()) {
            String source = EnvironmentOverrides.PLACE + " " + EnvironmentOverrides.PEERS_VARIABLE;
            return peers(source, new YamlReader(source, problems).read(fromEnvironment.get()));
        }
        return peers(file.toString(), Optional.ofNullable(root.entries().get(Schema.PEERS)));
    }

    private List<SettingValues> peers(String source, Optional<YamlNode> list) {
        List<SettingValues> peers = new ArrayList<>();
        if (list.isPresent()
                && list.get() instanceof YamlNode.Sequence sequence
                && !sequence.items().isEmpty()) {
            sequence.items().forEach(item -> peer(source, item, peers.size()).ifPresent(peers::add));
        } else {
            problems.add(
                    source,
                    Schema.PEERS,
                    "is " + list.map(YamlNode::description).orElse("missing")
                            + ": allowed is a list with every voter, this node included, such as"
                            + " [{name: node-a, raft: host:port, api: host:port, postgres: host:port}]");
        }
        return peers;
    }

    private Optional<SettingValues> peer(String source, YamlNode item, int index) {
        String path = Schema.PEERS + "[" + index + "]";
        String place = source + ":" + item.line();
        if (!(item instanceof YamlNode.Section section)) {
            problems.add(
                    place,
                    path,
                    "is " + item.description() + ": allowed is a section with "
                            + PeerSettings.ALL.stream().map(Setting::path).collect(Collectors.joining(", ")));
            return Optional.empty();
        }
        SettingValues values = new SettingValues(place, path + ".", problems);
        values.readAll(
                PeerSettings.ALL,
                new SectionReader(source, PeerSettings.ALL, path + ".", Set.of(), problems).read(section));
        return Optional.of(values);
    }
}
