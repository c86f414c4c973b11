package io.quorate.deploy.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.SharedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Checks that the event log explains every failover, switchover, refusal and rejoin afterwards. */
@Tag("slow")
@ExtendWith(SharedCluster.class)
@Tag("monitoring")
class ExplainIT {
    private static final Path RULES = LocalCluster.SCRIPTS.resolve("../../node-agent/rules.md");
    private static final Pattern RULE = Pattern.compile("(?m)^\\| ([A-Z][0-9]{2}) \\|");
    /** The rules that start the server fenced, clone, rewind and follow the primary. */
    private static final Set<String> REJOIN = Set.of("N41", "N44", "N48", "N49", "N50");

    private static final int REFUSED = 1;

    @Test
    void every_failover_refusal_and_rejoin_is_explained_with_rule_and_facts(Incident incident) throws IOException {
        LocalCluster cluster = incident.cluster();
        long before = lastNumber(events(cluster));
        String first = incident.primary();

        String second = crashAndRestart(incident, first);
        cluster.succeed("clusterctl", "switchover", "--to", first, "--yes");
        ClusterStatus switched = cluster.awaitHealthy(Incident.STREAMS);
        assertThat(switched.primary()).contains(first);
        cluster.crash(second, "host");
        cluster.await(
                second + " is unreachable",
                Incident.WRITABLE,
                now -> now.state(second).equals("unreachable"));
        refuse(cluster, "switchover", second);
        refuse(cluster, "failover", second);
        assertThat(whyNot(cluster, second).path("reasons")).isNotEmpty();
        incident.start(second);
        cluster.awaitHealthy(Incident.STREAMS);

        long epoch = incident.before().epoch();
        cluster.awaitThat(
                "the last rejoin is in the event log",
                Incident.STREAMS,
                () -> events(cluster).stream()
                        .anyMatch(event ->
                                isRejoin(event, second) && event.path("epoch").asLong() == epoch + 2));

        List<JsonNode> events = events(cluster).stream()
                .filter(event -> event.path("number").asLong() > before)
                .toList();
        assertRecorded(events, "failover", epoch, "", event -> isGrant(event, epoch + 1, second));
        assertRecorded(events, "switchover", epoch + 1, "@", event -> isGrant(event, epoch + 2, first));
        assertRecorded(events, "refusal", epoch + 2, "@", event -> startsWith(event, "refused a switchover"));
        assertRecorded(events, "refusal", epoch + 2, "@", event -> startsWith(event, "refused a failover"));
        assertRecorded(events, "rejoin", epoch + 1, "", event -> isRejoin(event, first));
        assertRecorded(events, "rejoin", epoch + 2, "", event -> isRejoin(event, second));
        assertExplained(cluster, events);
    }

    /** Crashes and restarts the primary's host, and returns the new primary. */
    private static String crashAndRestart(Incident incident, String primary) {
        LocalCluster cluster = incident.cluster();
        cluster.crash(primary, "host");
        ClusterStatus after = cluster.await(
                "another primary",
                Incident.WRITABLE,
                now -> now.isQuorum()
                        && now.primary().filter(name -> !name.equals(primary)).isPresent()
                        && now.established().isPresent());
        incident.start(primary);
        cluster.awaitHealthy(Incident.STREAMS);
        return after.primary().orElseThrow();
    }

    private static void refuse(LocalCluster cluster, String command, String target) {
        ProgramRun run = cluster.run("clusterctl", command, "--to", target, "--yes");
        assertThat(run.exitCode()).as(run.output()).isEqualTo(REFUSED);
    }

    private static boolean isGrant(JsonNode event, long epoch, String holder) {
        return startsWith(event, "granted the lease of epoch " + epoch + " to " + holder);
    }

    private static boolean isRejoin(JsonNode event, String node) {
        return event.path("node").asText().equals(node)
                && REJOIN.contains(event.path("rule").asText());
    }

    private static boolean startsWith(JsonNode event, String words) {
        return event.path("what").asText().startsWith(words);
    }

    /**
     * Asserts that a matching event with a rule and facts was recorded.
     *
     * @param epoch the epoch in which the decision was made
     * @param person a substring of the requester's name, or empty if the decision was automatic
     */
    private static void assertRecorded(
            List<JsonNode> events, String what, long epoch, String person, Predicate<JsonNode> matches) {
        Optional<JsonNode> found = events.stream()
                .filter(matches)
                .filter(event -> event.path("epoch").asLong() == epoch)
                .findFirst();
        assertThat(found).as(what + " in epoch " + epoch + " among " + events).isPresent();
        JsonNode event = found.orElseThrow();
        assertThat(event.path("rule").asText("")).as("rule of " + event).isNotEmpty();
        assertThat(event.path("facts")).as("facts of " + event).isNotEmpty();
        assertThat(event.path("requested_by").asText(""))
                .as("requester of " + event)
                .contains(person);
    }

    /** Runs {@code explain} for each event, as a user would, and checks that each rule is documented in rules.md. */
    private static void assertExplained(LocalCluster cluster, List<JsonNode> events) throws IOException {
        Set<String> rules = RULE.matcher(Files.readString(RULES))
                .results()
                .map(match -> match.group(1))
                .collect(Collectors.toSet());
        for (JsonNode event : events) {
            String number = event.path("number").asText();
            JsonNode explanation = runJson(cluster, "explain", number);
            assertThat(explanation).as("explain " + number).containsExactly(event);
            if (event.path("rule").isTextual()) {
                assertThat(rules).contains(event.path("rule").asText());
                assertThat(event.path("facts")).as("facts of " + event).isNotEmpty();
            }
        }
        for (String node : cluster.names()) {
            assertThat(whyNot(cluster, node).path("node").asText()).isEqualTo(node);
        }
    }

    private static JsonNode whyNot(LocalCluster cluster, String node) {
        return runJson(cluster, "explain", "why-not", node);
    }

    private static List<JsonNode> events(LocalCluster cluster) {
        return StreamSupport.stream(runJson(cluster, "events", "--last=0").spliterator(), false)
                .toList();
    }

    private static long lastNumber(List<JsonNode> events) {
        return events.isEmpty() ? 0 : events.getLast().path("number").asLong();
    }

    private static JsonNode runJson(LocalCluster cluster, String... words) {
        String[] arguments =
                Stream.concat(Stream.of("-o", "json"), Stream.of(words)).toArray(String[]::new);
        return cluster.succeed("clusterctl", arguments).json();
    }
}
