package io.quorate.agent.page;

import io.quorate.agent.decision.operator.Finding;
import io.quorate.agent.decision.operator.Harm;
import io.quorate.agent.decision.operator.ProblemFinder;
import io.quorate.agent.observation.NodeState;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.common.status.WritablePrimary;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A problem of {@code clusterctl status}, as far as strangers may read it, with commands to copy. Pure.
 *
 * @param node empty when it concerns the cluster
 */
record Trouble(Harm harm, Optional<NodeId> node, String what, String remedy) {
    private static final Pattern COMMAND = Pattern.compile("'((?:clusterctl|quorate-agent) [^']+)'"
            + "|(clusterctl resume|clusterctl member set \\S+ --maintenance off|SELECT pg_wal_replay_resume\\(\\))");
    private static final Pattern AGENT_IS_DOWN = Pattern.compile("^check its host|^start the agent");
    private static final Pattern AGENT_LOG = Pattern.compile("logs? of (its|the) agent|agent's log");

    /** The most harmful first. */
    static List<Trouble> all(Sight sight) {
        List<Finding> findings = new ArrayList<>(waitingWrites(sight).stream().toList());
        findings.addAll(ProblemFinder.find(sight.view(), sight.source()));
        for (NodeId node : sight.state().members().keySet()) {
            sight.view().fresh(node).ifPresent(status -> findings.addAll(untold(status, findings)));
        }
        UnaryOperator<String> discreet = discreet(sight);
        return findings.stream()
                .map(each -> new Trouble(each.harm(), each.node(), discreet.apply(each.what()), each.remedy()))
                .distinct()
                .toList();
    }

    /** {@code clusterctl} adds this to what the agents find. */
    private static Optional<Finding> waitingWrites(Sight sight) {
        return WritablePrimary.clusterObstacle(sight.statusWithoutProblems())
                .filter(why -> sight.isInTouch() && sight.view().primary().isPresent())
                .map(why -> new Finding(
                        Harm.WRITES_WAIT,
                        Optional.empty(),
                        "writes wait: " + why,
                        "wait some seconds; if this stays, the problems of the nodes say why"));
    }

    /** And these: what a node says itself, and nobody has passed on. */
    private static List<Finding> untold(NodeStatus status, List<Finding> findings) {
        Optional<NodeId> node = Optional.of(status.node());
        List<Finding> untold = status.problems().stream()
                .filter(what -> findings.stream()
                        .filter(told -> told.node().isEmpty() || told.node().equals(node))
                        .noneMatch(told -> told.what().contains(what)))
                .map(what -> new Finding(Harm.NODE, node, what, ""))
                .toList();
        boolean isExplained = !untold.isEmpty()
                || findings.stream().anyMatch(told -> told.node().equals(node));
        return isExplained || status.state() != NodeState.STOPPED
                ? untold
                : List.of(new Finding(
                        Harm.NODE, node, "PostgreSQL is stopped", "look at the log of the agent of " + status.node()));
    }

    /** A finding is made of the rule books' words and of quotations, each of which is known here. */
    private static UnaryOperator<String> discreet(Sight sight) {
        Map<String, String> shown = new TreeMap<>(
                Comparator.comparingInt(String::length).reversed().thenComparing(Comparator.naturalOrder()));
        sight.state().vacancy().ifPresent(ended -> shown.put(ended.reason(), Discretion.ofRule(ended.reason())));
        for (SeenStatus seen : sight.view().statuses().values()) {
            NodeStatus status = seen.status();
            status.operation().ifPresent(text -> shown.put(text, Discretion.ofRule(text)));
            Stream.concat(status.problems().stream(), status.notElectable().stream())
                    .forEach(text -> shown.put(
                            text,
                            status.remarks()
                                    .issueOf(text)
                                    .map(issue -> issue.condition().summary() + Discretion.CUT)
                                    .orElseGet(() -> Discretion.ofNode(text))));
        }
        shown.entrySet()
                .removeIf(entry -> entry.getKey().isEmpty() || entry.getKey().equals(entry.getValue()));
        return what -> {
            String text = what;
            for (Map.Entry<String, String> quotation : shown.entrySet()) {
                text = text.replace(quotation.getKey(), quotation.getValue());
            }
            return Discretion.withoutDelay(text);
        };
    }

    Tone tone() {
        return switch (harm) {
            case NO_PRIMARY, WRITES_WAIT -> Tone.BAD;
            case NO_SUCCESSOR, NODE, ADVICE -> Tone.WARN;
            case NOTE -> Tone.GOOD;
        };
    }

    /** Those that the remedy names; else one that shows more. */
    List<Command> commands() {
        List<Command> commands = new ArrayList<>();
        String there = node.map(name -> "on " + name).orElse("on that node");
        COMMAND.matcher(remedy).results().forEach(found -> {
            String line = Objects.requireNonNullElse(found.group(1), found.group());
            String remark = line.endsWith(" N") ? "with a number for N" : "";
            String whole = line.equals("clusterctl reinit")
                    ? line + node.map(name -> " " + name).orElse("")
                    : line;
            commands.add(new Command(whole, line.startsWith("clusterctl") ? remark : there));
        });
        if (AGENT_IS_DOWN.matcher(remedy).find()) {
            commands.add(new Command("systemctl status quorate-agent", node.isEmpty() ? "on each node" : there));
        }
        if (commands.isEmpty() && (what.contains(Discretion.CUT) || what.contains(Discretion.WITHHELD))) {
            commands.add(new Command("clusterctl status", "has the whole text"));
        }
        if (commands.isEmpty() && AGENT_LOG.matcher(remedy).find()) {
            commands.add(new Command("journalctl -u quorate-agent -n 100", there));
        }
        return commands;
    }

    /** @param remark where to run it, or what for; empty where that is plain */
    record Command(String line, String remark) {}
}
