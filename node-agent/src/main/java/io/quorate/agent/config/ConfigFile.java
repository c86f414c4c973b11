package io.quorate.agent.config;

import io.quorate.agent.config.SettingValues.RawValue;
import io.quorate.common.host.Instance;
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

/** Reads the agent configuration file. Validation is strict, and all errors are reported together. */
public final class ConfigFile {
    private final Path file;
    private final Optional<String> draft;
    private final boolean expectsCertificateAuthority;
    private final Map<String, String> environment;
    private final PostgresBinaries binaries;
    private final ConfigErrors problems = new ConfigErrors();

    private ConfigFile(
            Path file,
            Optional<String> draft,
            boolean expectsCertificateAuthority,
            Map<String, String> environment,
            PostgresBinaries binaries) {
        this.file = file;
        this.draft = draft;
        this.expectsCertificateAuthority = expectsCertificateAuthority;
        this.environment = Map.copyOf(environment);
        this.binaries = binaries;
    }

    /**
     * Reads the configuration from the file and the environment variables, with the source of each value and any
     * warnings.
     *
     * @throws ConfigException with a message for every problem
     */
    public static LoadedConfig read(Path file, Map<String, String> environment) throws ConfigException {
        return read(file, environment, PostgresBinaries.ofThisMachine(environment));
    }

    static LoadedConfig read(Path file, Map<String, String> environment, PostgresBinaries binaries)
            throws ConfigException {
        return new ConfigFile(file, Optional.empty(), false, environment, binaries).read();
    }

    /**
     * Reads the configuration of a node that is about to receive its secrets, including the CA certificate.
     *
     * @param draft the intended content of the file, or empty if the file already exists
     */
    public static LoadedConfig readForNewNode(Path file, Optional<String> draft, Map<String, String> environment)
            throws ConfigException {
        return new ConfigFile(file, draft, true, environment, PostgresBinaries.ofThisMachine(environment)).read();
    }

    private LoadedConfig read() throws ConfigException {
        YamlNode.Section root = document();
        EnvironmentOverrides overrides = new EnvironmentOverrides(environment, problems);
        Map<String, RawValue> texts = new LinkedHashMap<>(
                new SectionReader(file.toString(), Schema.NODE_SETTINGS, "", Set.of(Schema.PEERS), problems)
                        .read(root));
        texts.putAll(overrides.read(Schema.NODE_SETTINGS));
        SettingValues values = new SettingValues(file.toString(), "", problems);
        values.readAll(Schema.NODE_SETTINGS, texts);
        return new ConfigAssembly(values, peers(root, overrides), problems, binaries, expectsCertificateAuthority)
                .assemble();
    }

    private YamlNode.Section document() throws ConfigException {
        Optional<YamlNode> root = new YamlReader(file.toString(), problems).read(text());
        // Stop at a syntax error. There are no keys to check, and further messages would only hide the important one.
        problems.throwIfAny();
        if (root.isPresent() && root.get() instanceof YamlNode.Section section) {
            return section;
        }
        String found = root.map(YamlNode::description).orElse("empty");
        problems.add(
                file.toString(),
                "",
                "the file content is " + found + ": expected a YAML mapping of settings (see " + NodeFile.exampleFile()
                        + ")");
        problems.throwIfAny();
        throw new IllegalStateException("unreachable: the problem added above should have caused an exception");
    }

    private String text() throws ConfigException {
        try {
            return draft.isPresent() ? draft.get() : YamlText.read(file);
        } catch (NoSuchFileException e) {
            throw new ConfigException(List.of("configuration file \"" + file
                    + "\" does not exist: specify the file with --config, or create it with 'quorate-agent init' or 'quorate-agent join'"
                    + Instance.advice()));
        } catch (IOException e) {
            throw new ConfigException(List.of("could not read configuration file \"" + file + "\": " + e));
        }
    }

    private List<SettingValues> peers(YamlNode.Section root, EnvironmentOverrides overrides) {
        Optional<String> fromEnvironment = overrides.peers();
        if (fromEnvironment.isPresent()) {
            String source = EnvironmentOverrides.SOURCE + " " + EnvironmentOverrides.PEERS_VARIABLE;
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
                    "the value is " + list.map(YamlNode::description).orElse("missing")
                            + ": expected a list of all voters, including this node, such as [{name: node-a, raft: host:port, api: host:port, postgres: host:port}]");
        }
        return peers;
    }

    private Optional<SettingValues> peer(String source, YamlNode item, int index) {
        String path = Schema.PEERS + "[" + index + "]";
        String location = source + ":" + item.line();
        if (!(item instanceof YamlNode.Section section)) {
            problems.add(
                    location,
                    path,
                    "the value is " + item.description() + ": expected a section with the keys "
                            + PeerSettings.ALL.stream().map(Setting::path).collect(Collectors.joining(", ")));
            return Optional.empty();
        }
        SettingValues values = new SettingValues(location, path + ".", problems);
        values.readAll(
                PeerSettings.ALL,
                new SectionReader(source, PeerSettings.ALL, path + ".", Set.of(), problems).read(section));
        return Optional.of(values);
    }
}
