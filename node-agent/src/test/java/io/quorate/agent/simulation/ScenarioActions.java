package io.quorate.agent.simulation;

import io.quorate.agent.core.decision.operator.DeclareDown;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Executes the actions in the lines of a {@link ScenarioScript}. */
final class ScenarioActions {
    private static final String OPERATOR = "an operator";
    private static final String PRIMARY = "the primary";
    private static final String NODE = "(n\\d|" + PRIMARY + ")";

    private final World world;
    private final ScenarioTrace trace;
    private final OperationNotes notes;

    /** A sentence of the script language and its effect. X and Y stand for a node name or for "the primary". */
    private record Action(Pattern sentence, BiConsumer<ScenarioActions, List<Host>> effect) {
        static Action of(String sentence, BiConsumer<ScenarioActions, List<Host>> effect) {
            return new Action(
                    Pattern.compile(sentence.replaceAll("\\b[XY]\\b", Matcher.quoteReplacement(NODE))), effect);
        }

        static Action onHost(String sentence, Consumer<Host> effect) {
            return of(sentence, (actions, hosts) -> {
                actions.notes.fault(hosts.get(0).id());
                effect.accept(hosts.get(0));
            });
        }

        static Action onServer(String sentence, Consumer<SimPostgres> effect) {
            return onHost(sentence, host -> effect.accept(host.postgres()));
        }
    }

    private static final List<Action> ACTIONS = List.of(
            Action.of(
                    "all agents are started",
                    (actions, none) -> actions.world.hosts().forEach(Host::startAgent)),
            Action.onHost("the host of X loses power", Host::powerOff),
            Action.onHost("the host of X has power again", Host::powerOn),
            Action.onHost("the host of X has power again, but its agent does not start", host -> {
                host.powerOn();
                host.agent().ifPresent(agent -> agent.process().stop());
            }),
            Action.of(
                    "all hosts lose power",
                    (actions, none) -> actions.world.hosts().forEach(host -> {
                        actions.notes.fault(host.id());
                        host.powerOff();
                    })),
            Action.of(
                    "all hosts have power again",
                    (deeds, none) -> deeds.world.hosts().forEach(Host::powerOn)),
            Action.onHost("the machine of X is suspended", Host::suspend),
            Action.onHost("the machine of X wakes up", Host::resume),
            Action.onHost("the agent of X is killed", Host::killAgent),
            Action.onHost(
                    "the agent of X freezes",
                    host -> host.agent().ifPresent(agent -> agent.process().stop())),
            Action.onHost(
                    "the agent of X goes on",
                    host -> host.agent().ifPresent(agent -> agent.process().continueRunning())),
            Action.onHost(
                    "the agent of X is started",
                    host -> host.agent().ifPresent(agent -> agent.process().continueRunning())),
            Action.onHost(
                    "one of the two guards of X is killed", host -> host.guard().killOne()),
            Action.onServer("the PostgreSQL of X crashes", SimPostgres::kill),
            Action.onServer("the PostgreSQL of X hangs", SimPostgres::hang),
            Action.onServer("the PostgreSQL of X goes on", SimPostgres::resume),
            Action.onServer("an operator starts the PostgreSQL of X by hand", SimPostgres::start),
            Action.of(
                    "an operator restarts the PostgreSQL of X",
                    (actions, hosts) -> hosts.get(0).restartServer()),
            Action.of("the disk of X takes no more writes", (actions, hosts) -> {
                hosts.get(0).postgres().hangWrites();
                actions.world.hangWrites(hosts.get(0).id());
            }),
            Action.onServer("the disk of X takes writes again", SimPostgres::resume),
            Action.onServer("the disk of X is replaced by an empty one", server -> {
                server.kill();
                server.disk.lose();
            }),
            Action.of("X is cut off from all others", (actions, hosts) -> actions.partition(hosts.get(0), true, true)),
            Action.of(
                    "X no longer hears the others, they hear it",
                    (deeds, hosts) -> deeds.partition(hosts.get(0), false, true)),
            Action.of(
                    "the others no longer hear X, it hears them",
                    (actions, hosts) -> actions.partition(hosts.get(0), true, false)),
            Action.of("the network between X and Y is cut", (deeds, hosts) -> {
                deeds.world.network().cut(hosts.get(0).id(), hosts.get(1).id());
                deeds.world.network().cut(hosts.get(1).id(), hosts.get(0).id());
            }),
            Action.of(
                    "the network is whole again",
                    (actions, none) -> actions.world.network().heal()),
            Action.of(
                    "the log loses its leader",
                    (deeds, none) -> deeds.world.raft().depose()),
            Action.of("an operator asks for a switchover to X", (deeds, hosts) -> deeds.switchOver(hosts.get(0))),
            Action.of("an operator declares X down", (actions, hosts) -> actions.declareDown(hosts.get(0))),
            Action.of("an operator pauses the cluster", (actions, none) -> actions.submit(new PauseCluster(OPERATOR))),
            Action.of("an operator resumes the cluster", (deeds, none) -> deeds.submit(new ResumeCluster(OPERATOR))));

    ScenarioActions(World world, ScenarioTrace trace, OperationNotes notes) {
        this.world = world;
        this.trace = trace;
        this.notes = notes;
    }

    /** Rejects an unknown action before the scenario starts. */
    static void requireKnown(String sentence) {
        if (ACTIONS.stream()
                .noneMatch(action -> action.sentence().matcher(sentence).matches())) {
            String allowed = ACTIONS.stream()
                    .map(deed -> "\n  " + deed.sentence().pattern().replace(NODE, "n1"))
                    .collect(Collectors.joining());
            throw new IllegalArgumentException("invalid action \"" + sentence + "\": expected one of" + allowed);
        }
    }

    void perform(String sentence) {
        trace.add("EVENT", sentence);
        for (Action action : ACTIONS) {
            Matcher matcher = action.sentence().matcher(sentence);
            if (matcher.matches()) {
                action.effect().accept(this, hosts(matcher));
                return;
            }
        }
    }

    private List<Host> hosts(Matcher matcher) {
        return IntStream.rangeClosed(1, matcher.groupCount())
                .mapToObj(group -> host(matcher.group(group)))
                .toList();
    }

    /** Returns the named host. "The primary" is the host that accepts writes at this moment. */
    private Host host(String name) {
        return world.hosts().stream()
                .filter(host -> host.id().name().equals(name)
                        || (name.equals(PRIMARY) && host.postgres().isWritable()))
                .findFirst()
                .orElseThrow(() -> new Violation("no host matches \"" + name + "\": " + world));
    }

    private void partition(Host host, boolean isOutwards, boolean isInwards) {
        for (Host other : world.hosts()) {
            if (other != host && isOutwards) {
                world.network().cut(host.id(), other.id());
            }
            if (other != host && isInwards) {
                world.network().cut(other.id(), host.id());
            }
        }
    }

    private void switchOver(Host to) {
        ClusterState state = world.newest();
        submit(new BeginSwitchover(
                state.lastSwitchoverId() + 1,
                Switchover.Kind.SWITCHOVER,
                state.lease().map(Lease::holder),
                to.id(),
                OPERATOR));
    }

    /** Declares the host down without the agents' checks, so that a script can also make a false declaration. */
    private void declareDown(Host host) {
        ClusterState state = world.newest();
        DeclareDown declaration =
                new DeclareDown(new ClusterView(state, Map.of(), Duration.ZERO), host.id(), state.lastEpoch());
        if (!declaration.refusals().isEmpty()) {
            throw new Violation("the declaration is refused: " + declaration.refusals());
        }
        submitInOrder(declaration.commands(OPERATOR));
    }

    private void submitInOrder(List<ClusterCommand> commands) {
        if (!commands.isEmpty()) {
            world.host(world.raft().leader().orElseThrow())
                    .raft()
                    .propose(commands.get(0), outcome -> submitInOrder(commands.subList(1, commands.size())));
        }
    }

    private void submit(ClusterCommand command) {
        world.raft().leader().ifPresent(leader -> world.host(leader).raft().propose(command, outcome -> {}));
    }
}
