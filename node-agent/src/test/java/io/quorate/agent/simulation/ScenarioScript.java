package io.quorate.agent.simulation;

import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The initial state and the steps of a scenario. Each line of a script consists of a key, two or more spaces, and a
 * value.
 *
 * @param isEmpty true if the scenario starts with empty disks, false if it starts with a healthy cluster
 * @param isEager whether the cluster uses eager failover
 * @param clients for each client, the node that it is located with, or empty if it can reach all nodes
 * @param requiredTexts texts that the trace must contain, so that regenerating the trace cannot silently change what the
 *     scenario shows
 */
record ScenarioScript(
        int nodes,
        long seed,
        boolean isEmpty,
        boolean isEager,
        List<Optional<NodeId>> clients,
        List<Step> steps,
        List<String> requiredTexts) {
    private static final Pattern TIME = Pattern.compile("(\\d+(?:\\.\\d+)?) s(?: after \"(.+)\")?");
    private static final Pattern BESIDE = Pattern.compile("one beside (n\\d)");

    /**
     * One scheduled action.
     *
     * @param nanos the delay from the start, or from the first trace line that contains {@code after}
     */
    record Step(long nanos, Optional<String> after, String action) {}

    ScenarioScript {
        clients = List.copyOf(clients);
        steps = List.copyOf(steps);
        requiredTexts = List.copyOf(requiredTexts);
    }

    static ScenarioScript parse(String text) {
        Lines lines = new Lines();
        text.lines().filter(line -> !line.isBlank()).forEach(lines::parseLine);
        return new ScenarioScript(
                lines.nodes, lines.seed, lines.isEmpty, lines.isEager, lines.clients, lines.steps, lines.requiredTexts);
    }

    /** Returns the time of the last step that is scheduled at a fixed time. */
    long lastNanos() {
        return steps.stream()
                .filter(step -> step.after().isEmpty())
                .mapToLong(Step::nanos)
                .max()
                .orElse(0);
    }

    /** Accumulates the lines that have been parsed so far. */
    private static final class Lines {
        private int nodes = 3;
        private long seed = 1;
        private boolean isEmpty;
        private boolean isEager;
        private final List<Optional<NodeId>> clients = new ArrayList<>();
        private final List<Step> steps = new ArrayList<>();
        private final List<String> requiredTexts = new ArrayList<>();

        void parseLine(String line) {
            String[] parts = line.strip().split("\\s{2,}", 2);
            if (parts.length != 2) {
                throw new IllegalArgumentException(
                        "invalid line \"" + line + "\": expected a key, at least two spaces, and a value");
            }
            parseLine(line, parts[0], parts[1]);
        }

        private void parseLine(String line, String key, String value) {
            Matcher time = TIME.matcher(key);
            if (time.matches()) {
                long nanos = (long) (Double.parseDouble(time.group(1)) * 1e9);
                steps.add(new Step(nanos, Optional.ofNullable(time.group(2)), value));
                return;
            }
            switch (key) {
                case "nodes" -> nodes = Integer.parseInt(value);
                case "seed" -> seed = Long.parseLong(value);
                case "disks" -> disks(value);
                case "failover" -> failover(value);
                case "client" -> client(value);
                case "expect" -> requiredTexts.add(value);
                default ->
                    throw new IllegalArgumentException(
                            "invalid key \"" + key + "\" in line \"" + line
                                    + "\": expected nodes, seed, disks, failover, client, expect, or a time such as '0 s' or '0.5 s after \"trace text\"'");
            }
        }

        private void disks(String value) {
            if (!value.equals("empty")) {
                throw new IllegalArgumentException("invalid value \"" + value + "\" for disks: expected 'empty'");
            }
            isEmpty = true;
        }

        private void failover(String value) {
            if (!value.equals("eager")) {
                throw new IllegalArgumentException("invalid value \"" + value + "\" for failover: expected 'eager'");
            }
            isEager = true;
        }

        private void client(String value) {
            Matcher beside = BESIDE.matcher(value);
            if (!beside.matches() && !value.equals("one that reaches every node")) {
                throw new IllegalArgumentException("invalid value \"" + value
                        + "\" for client: expected 'one that reaches every node' or 'one beside n1'");
            }
            clients.add(beside.matches() ? Optional.of(new NodeId(beside.group(1))) : Optional.empty());
        }
    }
}
