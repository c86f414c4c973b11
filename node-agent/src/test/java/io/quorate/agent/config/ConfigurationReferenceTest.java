package io.quorate.agent.config;

import static io.quorate.consensus.manual.ReferencePage.code;
import static io.quorate.consensus.manual.ReferencePage.prose;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.manual.ReferencePage;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.SitePolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Generates the reference of the agent's settings from {@link Schema} and the comments of the example file. */
class ConfigurationReferenceTest {
    private static final Path EXAMPLE = Path.of("src/main/example/quorate-agent.example.yaml");
    private static final Pattern KEY = Pattern.compile("( *)(?:- |#)?([a-z_]+):.*");
    private static final String PEER = Schema.PEERS + ".";

    /** The settings that the Raft log records when the cluster is created. */
    private static final List<Setting<?>> CLUSTER_SETTINGS = List.of(
            Schema.LEASE_DURATION,
            Schema.LEASE_MARGIN,
            Schema.LEASE_RENEWAL_INTERVAL,
            Schema.DURABILITY,
            Schema.ACKNOWLEDGEMENTS,
            Schema.MAX_LAG_ON_FAILOVER,
            Schema.EAGER_FAILOVER);

    private static final List<Setting<?>> IDENTITY = List.of(Schema.CLUSTER, Schema.NODE, Schema.KIND);

    @Test
    void every_setting_that_the_raft_log_records_is_marked_as_fixed() {
        // The policy for sites and degraded_switchover are not part of the file.
        assertThat(ClusterSettings.class.getRecordComponents())
                .filteredOn(component -> component.getType() != SitePolicy.class)
                .filteredOn(component -> !component.getName().equals("degradedSwitchover"))
                .hasSameSizeAs(CLUSTER_SETTINGS);
    }

    @Test
    void the_reference_describes_every_setting() throws IOException {
        Map<String, Setting<?>> settings = new LinkedHashMap<>();
        Schema.NODE_SETTINGS.forEach(setting -> settings.put(setting.path(), setting));
        PeerSettings.ALL.forEach(setting -> settings.put(PEER + setting.path(), setting));
        Map<String, String> comments = comments();
        assertThat(comments).containsKeys(settings.keySet().toArray(String[]::new));

        List<String> entries = new ArrayList<>();
        comments.forEach((path, comment) -> {
            assertThat(comment).as("the comment on %s in %s", path, EXAMPLE).isNotEmpty();
            entries.add((path.contains(".") ? "#### " : "### ") + code(path) + "\n\n" + prose(comment));
            Setting<?> setting = settings.get(path);
            if (setting != null) {
                entries.add(properties(path, setting));
            }
        });
        ReferencePage.named("configuration.md")
                .section("settings", String.join("\n\n", entries))
                .check();
    }

    private static String properties(String path, Setting<?> setting) {
        String type = setting.format().expected().replaceFirst(", such as .*", "");
        String value = setting.presence() == Setting.Presence.DEFAULTED
                ? code(setting.defaultText())
                : prose(setting.defaultText().replaceFirst("^(\\S+)(?= below | of this node)", "'$1'"));
        return "- Type: " + prose(type) + "\n- Default: " + value + "\n- Change: " + change(path, setting)
                + (path.startsWith(PEER) ? "" : "\n- Copied by `quorate-agent join`: " + copying(setting));
    }

    private static String copying(Setting<?> setting) {
        return switch (setting.scope()) {
            case NODE -> "no";
            case SHARED -> "yes";
            case LISTENER -> "yes, adapted to the new host";
            case FILE, PROGRAM -> "the path only";
        };
    }

    private static String change(String path, Setting<?> setting) {
        if (List.of(PeerSettings.PRIORITY, PeerSettings.SYNC, PeerSettings.SITE, PeerSettings.UPSTREAM)
                .contains(setting)) {
            return "with `clusterctl member set`";
        } else if (setting.equals(PeerSettings.LOAD_BALANCE)) {
            return "edit the file of that node, and reload its agent";
        } else if (ActiveSettings.isReloadable(path)) {
            return "reload the agent";
        } else if (List.of(PeerSettings.RAFT, PeerSettings.API, PeerSettings.POSTGRES)
                .contains(setting)) {
            return "with [`clusterctl member move`](../operate/addresses.md#move-one-node)";
        } else if (path.startsWith(PEER)) {
            return "by removing and adding the member";
        } else if (path.startsWith("source.")) {
            return "`clusterctl standby-cluster demote`; the file counts only when the cluster is created";
        } else if (CLUSTER_SETTINGS.contains(setting)) {
            return "[`clusterctl policy set`](../plan/durability.md); the file counts only when the cluster is created";
        }
        return IDENTITY.contains(setting) ? "**not possible after the node's first start**" : "restart the agent";
    }

    /** Returns the comment above each key of the example file, without the line that states the unit and default. */
    private static Map<String, String> comments() throws IOException {
        Map<String, String> comments = new LinkedHashMap<>();
        List<String> comment = new ArrayList<>();
        String section = "";
        for (String line : Files.readAllLines(EXAMPLE)) {
            Matcher key = KEY.matcher(line);
            if (key.matches()) {
                String name = Objects.requireNonNull(key.group(2));
                boolean isNested = line.startsWith(" ");
                section = isNested ? section : name;
                comments.put(isNested ? section + "." + name : name, String.join(" ", comment));
                comment.clear();
            } else if (line.isBlank()) {
                comment.clear();
            } else if (line.matches(" *# (?!Unit: ).*")) {
                comment.add(line.strip().substring(2));
            }
        }
        return comments;
    }
}
