package io.quorate.agent.simulation;

import io.quorate.agent.core.decision.operator.AnswerSource;
import io.quorate.agent.core.decision.operator.FailoverPreflight;
import io.quorate.agent.core.decision.operator.Finding;
import io.quorate.agent.core.decision.operator.Preflight;
import io.quorate.agent.core.decision.operator.ProblemFinder;
import io.quorate.agent.core.decision.operator.ReinitPreflight;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Runs the failovers and reinits that the hints of the status name, once the cluster has had time to recover by itself.
 *
 * @param onlyFailsOver whether the operator chooses the history of a node that refuses its rewind
 */
record HintOperator(World world, boolean onlyFailsOver) {
    private static final long PATIENCE = 25_000 * Dice.MS;
    private static final long INTERVAL = 5_000 * Dice.MS;
    private static final String FAILOVER = "clusterctl failover --to ";
    private static final String REINIT = "clusterctl reinit ";

    HintOperator(World world) {
        this(world, false);
    }

    void begin() {
        world.events().after(PATIENCE, () -> poll(Optional.empty()));
    }

    /** Runs a command if the previous status named it too, because an election in progress can look blocked. */
    private void poll(Optional<String> previous) {
        Optional<String> command = findings().stream()
                .flatMap(finding -> finding.hint().commands().stream())
                .filter(named -> named.startsWith(FAILOVER) || (named.startsWith(REINIT) && !onlyFailsOver))
                .findFirst();
        command.filter(any -> command.equals(previous)).ifPresent(named -> run(named, view()));
        world.events().after(INTERVAL, () -> poll(command));
    }

    /** Returns the problems that the status shows. */
    List<Finding> findings() {
        return world.raft().leader().stream()
                .map(leader -> new AnswerSource(leader, Optional.of(leader), 1, true, true, Optional.empty()))
                .flatMap(source -> ProblemFinder.find(view(), source).stream())
                .toList();
    }

    private ClusterView view() {
        Map<NodeId, SeenStatus> statuses = new HashMap<>();
        world.hosts()
                .forEach(host -> host.agent()
                        .flatMap(SimAgent::status)
                        .ifPresent(status -> statuses.put(host.id(), new SeenStatus(status, Duration.ZERO))));
        return new ClusterView(world.newest(), statuses, Duration.ofSeconds(1));
    }

    private void run(String command, ClusterView view) {
        world.trace("an operator runs " + command);
        NodeId node = new NodeId(command.substring(command.lastIndexOf(' ') + 1));
        if (command.startsWith(FAILOVER)) {
            if (FailoverPreflight.check(view, node) instanceof Preflight.Ready) {
                world.submit(new BeginSwitchover(
                        view.state().lastSwitchoverId() + 1, Switchover.Kind.FAILOVER, view.holder(), node, "a test"));
            }
        } else if (view.fresh(node).filter(NodeStatus::isRewindRefused).isPresent()
                && ReinitPreflight.check(view, node, false).isEmpty()) {
            world.walLoss().reinitRequested(node);
            world.agent(node).ifPresent(SimAgent::reinit);
        }
    }
}
