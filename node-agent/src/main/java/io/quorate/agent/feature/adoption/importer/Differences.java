package io.quorate.agent.feature.adoption.importer;

import io.quorate.common.LikelySecrets;
import io.quorate.common.SecretMask;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Finds the settings in which the files of a cluster's nodes disagree. Every node gets the settings of the first file,
 * so each difference is a change for some node.
 */
final class Differences {
    /** Matches the settings that are imported for each node, and those that differ by design and are not needed. */
    private static final Pattern PER_NODE = Pattern.compile(
            "scope|name|(postgresql|restapi)\\.(connect|proxy)_address|postgresql\\.(data_dir|config_dir|pgpass)"
                    + "|tags\\.(nofailover|failover_priority|nosync|noloadbalance|replicatefrom)"
                    + "|(etcd3?|consul|zookeeper|exhibitor|kubernetes|raft|log|ctl)\\..*|bootstrap\\.(?!dcs\\.).*"
                    + "|node_id|node_name|conninfo|data_directory|config_directory|priority|log_file");

    /** Matches the settings whose values may be printed, unless they look like secrets. */
    private static final Pattern PRINTABLE = Pattern.compile(
            "(bootstrap\\.dcs|tags|watchdog)\\..*|(postgresql|restapi)\\.listen|restapi\\.(cert|key|ca)file"
                    + "|postgresql\\.((parameters|recovery_conf|callbacks)\\..*|bin_dir|pg_hba|pg_ident|use_\\w+|authentication\\.\\w+\\.username)"
                    + "|pg_bindir|failover|location|recovery_min_apply_delay|use_replication_slots");

    private static final Pattern PARAMETER = Pattern.compile("postgresql\\.(parameters|recovery_conf)\\..*");
    private static final Pattern LIST_ITEM = Pattern.compile("(.*)\\[[0-9]+]");
    private static final String STORED = "bootstrap.dcs.";

    private final List<SourceNode> nodes;
    private final boolean hasShowConfig;

    /**
     * Creates the comparison.
     *
     * @param hasShowConfig true if the section bootstrap.dcs is ignored
     */
    Differences(List<SourceNode> nodes, boolean hasShowConfig) {
        this.nodes = List.copyOf(nodes);
        this.hasShowConfig = hasShowConfig;
    }

    /** Returns one message for each setting that differs, ordered by name. */
    List<String> messages() {
        Map<SourceNode, Map<String, List<String>>> files = new LinkedHashMap<>();
        nodes.forEach(node -> files.put(node, values(node)));
        Set<String> names = new TreeSet<>();
        files.values().forEach(values -> names.addAll(values.keySet()));
        List<String> messages = new ArrayList<>();
        for (String name : names) {
            Map<SourceNode, List<String>> found = new LinkedHashMap<>();
            files.forEach((node, values) -> {
                // Only the node that creates a Patroni cluster needs the section bootstrap.
                if (!name.startsWith(STORED) || values.keySet().stream().anyMatch(key -> key.startsWith(STORED))) {
                    found.put(node, values.getOrDefault(name, List.of()));
                }
            });
            if (found.entrySet().stream()
                            .map(each -> comparable(name, each.getKey(), each.getValue()))
                            .distinct()
                            .count()
                    > 1) {
                messages.add(name + ": " + describe(name, found)
                        + advice(name).map(text -> " (" + text + ")").orElse(""));
            }
        }
        return messages;
    }

    /** Returns the values to compare by name. A list has several values, and any other setting has one. */
    private Map<String, List<String>> values(SourceNode node) {
        Map<String, List<String>> values = new TreeMap<>();
        node.entries().forEach((key, entry) -> {
            Matcher item = LIST_ITEM.matcher(key);
            String name = (item.matches() ? item.group(1) : key).toLowerCase(Locale.ROOT);
            boolean isUnsetTag = name.startsWith("tags.") && PatroniValues.isFalse(entry.text());
            if (!PER_NODE.matcher(name).matches() && !isUnsetTag && !(hasShowConfig && name.startsWith(STORED))) {
                values.computeIfAbsent(name, each -> new ArrayList<>())
                        .add(entry.text().strip());
            }
        });
        return values;
    }

    /** Removes the differences that have no effect: white space, the spelling of a Boolean, and a node's own address. */
    private static List<String> comparable(String name, SourceNode node, List<String> values) {
        String own = "(?<![\\w.:-])" + Pattern.quote(node.node().postgres().host()) + "(?![\\w.-])";
        return values.stream()
                .map(value -> name.equals("failover") ? value.toLowerCase(Locale.ROOT) : value)
                .map(value -> name.endsWith(".listen") ? value.replaceAll(own, "") : value)
                .map(value -> name.equals("postgresql.listen") ? value.replaceFirst(":[0-9]+$", "") : value)
                .map(value -> value.replaceAll("\\s+", " ")
                        .replaceFirst("(?i)^(true|yes|on)$", "on")
                        .replaceFirst("(?i)^(false|no|off)$", "off"))
                .toList();
    }

    private static String describe(String name, Map<SourceNode, List<String>> found) {
        boolean isPrintable = PRINTABLE.matcher(name).matches()
                && found.values().stream().flatMap(List::stream).noneMatch(value -> isSecret(name, value));
        List<List<String>> distinct = found.values().stream()
                .filter(values -> !values.isEmpty())
                .distinct()
                .toList();
        return found.entrySet().stream()
                .map(each -> {
                    List<String> values = each.getValue();
                    String shown =
                            isPrintable ? quoted(values, distinct) : "hidden value " + (distinct.indexOf(values) + 1);
                    return each.getKey().node().id() + " has " + (values.isEmpty() ? "no value" : shown);
                })
                .collect(Collectors.joining(", "));
    }

    /** Quotes a value. Of a list, it shows only the items that some other file's list lacks. */
    private static String quoted(List<String> values, List<List<String>> all) {
        if (all.stream().allMatch(each -> each.size() == 1)) {
            return "'" + String.join("", values) + "'";
        }
        String own = values.stream()
                .filter(value -> !all.stream().allMatch(each -> each.contains(value)))
                .map(value -> "'" + value + "'")
                .collect(Collectors.joining(" and "));
        return "list " + (all.indexOf(values) + 1) + " (length " + values.size()
                + (own.isEmpty() ? "" : ", with " + own) + ")";
    }

    private static boolean isSecret(String name, String value) {
        String parameter = name.replaceFirst(".*\\.(parameters|recovery_conf)\\.", "");
        return LikelySecrets.isParameter(name, value)
                || LikelySecrets.isInLine(value)
                || (!parameter.equals(name)
                        && !SecretMask.value(parameter, value).equals(value));
    }

    private Optional<String> advice(String name) {
        if (PARAMETER.matcher(name).matches() || name.equals("recovery_min_apply_delay")) {
            return Optional.of(
                    "to keep the difference, set it in each node's postgresql.user.conf instead of cluster-wide");
        }
        return switch (name) {
            case "postgresql.pg_hba", "postgresql.pg_ident" ->
                Optional.of("add the missing lines with 'clusterctl settings set'");
            case "restapi.listen" -> Optional.of("to keep a node's address, add --http HOST:PORT to its join command");
            case "postgresql.listen", "postgresql.bin_dir", "pg_bindir", "restapi.certfile", "restapi.keyfile" ->
                Optional.of("to keep the difference, edit each node's agent configuration file after 'join'");
            case "failover" -> Optional.of("a node without automatic failover gets priority 0");
            default ->
                (nodes.get(0).file().isAssignments() ? RepmgrReplacements.ALL : PatroniReplacements.ALL)
                        .explanation(name);
        };
    }
}
