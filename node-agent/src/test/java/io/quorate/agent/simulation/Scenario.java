package io.quorate.agent.simulation;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * A simulation run with scripted instead of random faults. It executes a {@link ScenarioScript} and checks every
 * {@link Invariant} after every event. At the end the cluster must be healthy and every node must have all acknowledged
 * writes.
 */
final class Scenario {
    private static final long SECOND = 1000 * Dice.MS;
    private static final long BOOTSTRAP_TIMEOUT = 60 * SECOND;
    private static final long WARM_UP = 2 * SECOND;
    private static final long DETECTION_TIME = 10 * SECOND;
    private static final long RECOVERY = 90 * SECOND;
    private static final int MAX_EVENTS = 3_000_000;

    /**
     * The coordinator at the start of every scenario. It is one of the standbys, because the Raft leader does not stay
     * on the primary's node.
     */
    private static final NodeId COORDINATOR = new NodeId("n2");

    private final ScenarioScript script;
    private final OperationNotes notes = new OperationNotes();
    private final World world;
    private final ScenarioTrace trace;
    private final WorldObserver observer;
    private final ScenarioActions actions;
    private final List<ScenarioClient> clients;

    private Scenario(ScenarioScript script) {
        this.script = script;
        ClusterProfile sort = ClusterProfile.defaults(script.nodes());
        world = new World(script.seed(), script.isEager() ? sort.eager() : sort, notes);
        trace = new ScenarioTrace(world.events());
        observer = new WorldObserver(world, trace, notes);
        actions = new ScenarioActions(world, trace, notes);
        clients = script.clients().stream()
                .map(home -> new ScenarioClient(world, trace, home))
                .toList();
        world.raft().onCommit(command -> {
            world.check().committed(command);
            observer.committed(command);
        });
    }

    /**
     * Runs the scenario and returns its trace.
     *
     * @throws Violation if an invariant is violated or the scenario does not finish
     */
    static String of(ScenarioScript script) {
        script.steps().forEach(step -> ScenarioActions.requireKnown(step.action()));
        Scenario scenario = new Scenario(script);
        RuleTraceAppender ruleAppender = new RuleTraceAppender(scenario.trace);
        try {
            scenario.run();
        } catch (Violation violation) {
            throw new Violation(
                    violation.getMessage() + "\n\nuntil then:\n" + scenario.trace.text() + "\n" + scenario.world);
        } finally {
            ruleAppender.close();
            scenario.world.hosts().forEach(host -> host.agent().ifPresent(SimAgent::kill));
        }
        return scenario.trace.text();
    }

    private void run() {
        if (script.isEmpty()) {
            begin();
            clients.forEach(ScenarioClient::begin);
        } else {
            bootstrap();
        }
        script.steps().forEach(this::plan);
        advanceUntil(script.lastNanos() + DETECTION_TIME, () -> false);
        if (!advanceUntil(RECOVERY, () -> SimulationRun.isHealthy(world))
                || !trace.missed().isEmpty()) {
            throw new Violation("the scenario did not finish within 90 s; expected trace lines that never appeared: "
                    + trace.missed());
        }
        advanceUntil(SECOND, () -> false);
        clients.forEach(ScenarioClient::end);
        advanceUntil(SECOND, () -> false);
        traceSummary();
    }

    private void bootstrap() {
        if (script.isEager()) {
            new Nemesis(world).useFormat(ClusterState.FORMAT_VERSION);
        }
        world.hosts().forEach(Host::startAgent);
        if (!advanceUntil(BOOTSTRAP_TIMEOUT, () -> SimulationRun.isHealthy(world))) {
            throw new Violation("the cluster was not bootstrapped within 60 s");
        }
        NodeId leader = world.raft().leader().orElseThrow();
        if (!leader.equals(COORDINATOR) && !world.raft().transfer(leader, COORDINATOR)) {
            throw new Violation(COORDINATOR + " cannot become the Raft leader: " + world);
        }
        clients.forEach(ScenarioClient::begin);
        advanceUntil(WARM_UP, () -> false);
        begin();
        trace.add("begin", describeCluster());
        trace.add("begin", CommandDescription.electable(world.newest()));
    }

    private void begin() {
        trace.begin();
        observer.begin();
    }

    private void plan(ScenarioScript.Step step) {
        Runnable asPlanned = () -> world.events().after(step.nanos(), () -> actions.perform(step.action()));
        step.after().ifPresentOrElse(text -> trace.when(text, asPlanned), asPlanned);
    }

    /**
     * Advances simulated time and returns true as soon as the condition holds. The condition is checked 20 times per
     * second.
     */
    private boolean advanceUntil(long nanos, BooleanSupplier condition) {
        long until = world.events().now() + nanos;
        long nextCheck = 0;
        while (world.events().next(until)) {
            world.check().check();
            if (trace.hasBegun()) {
                observer.observe();
            }
            if (world.events().scheduledCount() > MAX_EVENTS) {
                throw new Violation("too many events; the simulation does not terminate");
            }
            if (world.events().now() >= nextCheck) {
                if (condition.getAsBoolean()) {
                    return true;
                }
                nextCheck = world.events().now() + 50 * Dice.MS;
            }
        }
        return false;
    }

    private String describeCluster() {
        ClusterState state = world.newest();
        SyncReplication sync = state.established().orElseThrow();
        SimPostgres primary = world.postgres(sync.holder()).orElseThrow();
        String leader = world.raft().leader().map(NodeId::name).orElse("no node");
        return sync.holder() + " is the primary of epoch " + sync.epoch() + " on timeline "
                + primary.disk.wal.timeline()
                + "; " + CommandDescription.names(sync.members().keySet()) + " stream from it, each write waits for "
                + primary.waitsFor().acknowledgements() + " of them; " + leader + " coordinates";
    }

    private void traceSummary() {
        trace.add("end", describeCluster());
        Set<Long> acknowledged = new HashSet<>();
        Set<Long> unanswered = new HashSet<>();
        clients.forEach(client -> {
            acknowledged.addAll(client.acknowledged());
            unanswered.addAll(client.unanswered());
        });
        world.hosts().forEach(host -> requireAll(host, acknowledged));
        Set<Long> kept = new HashSet<>(unanswered);
        Set<Long> gone = new HashSet<>(unanswered);
        world.hosts().forEach(host -> {
            kept.retainAll(writesOf(host));
            gone.removeAll(writesOf(host));
        });
        trace.add("end", acknowledged.size() + " writes were acknowledged, and every one is on every node");
        if (!unanswered.isEmpty()) {
            trace.add(
                    "end",
                    unanswered.size() + " never had an answer: " + kept.size() + " on every node, " + gone.size()
                            + " on none");
        }
    }

    private static void requireAll(Host host, Set<Long> acknowledged) {
        Set<Long> missing = new HashSet<>(acknowledged);
        missing.removeAll(writesOf(host));
        if (!missing.isEmpty()) {
            throw new Violation(host.id() + " lacks writes that were acknowledged: " + missing);
        }
    }

    private static Set<Long> writesOf(Host host) {
        return host.postgres().disk.wal.beyond(Wal.EMPTY).stream()
                .map(Wal::write)
                .collect(Collectors.toSet());
    }
}
