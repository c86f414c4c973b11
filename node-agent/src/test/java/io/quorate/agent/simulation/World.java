package io.quorate.agent.simulation;

import io.quorate.agent.simulation.ClusterProfile.Machines;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.FoundCluster;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Layout;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Source;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** A simulated cluster and its environment. It runs on one thread and is fully determined by one seed. */
final class World {
    private static final double DRIFT = 0.0009;

    private final Events events;
    private final Dice dice;
    private final Network network;
    private final RaftGroup raft;
    private final Parts parts;
    private final FoundCluster bootstrapCommand;
    private final List<Host> hosts = new ArrayList<>();
    private final Map<NodeId, Host> byName = new HashMap<>();
    private final Map<NodeId, List<SimPostgres>> others = new HashMap<>();
    private final Overlaps overlaps = new Overlaps(this);
    private final CleanRestarts restarts = new CleanRestarts(this);
    private final PolicyGuarantees guarantees = new PolicyGuarantees(this);
    private final PolicyCoverage coverage = new PolicyCoverage(this);
    private final WalLoss walLoss = new WalLoss(this);
    private final Checks check;
    private final Layout layout;
    private final Map<NodeId, Long> hangingSince = new TreeMap<>();
    private long number = 1;
    private final Machines machines;
    private boolean areErrorsOn;
    private List<SimPostgres> remote = List.of();
    private Consumer<String> listener = line -> {};

    World(long seed, ClusterProfile sort, Parts parts) {
        this(seed, sort, parts, UnaryOperator.identity());
    }

    /** Creates a cluster whose members are changed by the given function, for example to give them sites. */
    World(long seed, ClusterProfile sort, Parts parts, UnaryOperator<Member> placing) {
        this(seed, sort, parts, placing, Optional.empty());
    }

    /** Creates a standby cluster if a source is given. Both clusters then share the time and the network. */
    World(long seed, ClusterProfile sort, Parts parts, UnaryOperator<Member> placing, Optional<World> source) {
        this.events = source.map(World::events).orElseGet(Events::new);
        this.dice = new Dice(seed);
        this.parts = parts;
        this.machines = sort.machines();
        this.network = source.isPresent() ? source.get().network : new Network(events, dice.split());
        this.raft = new RaftGroup(events, network, dice.split(), parts);
        this.check = new Checks(this);
        raft.onCommit(check::committed);
        List<Member> members = new ArrayList<>();
        for (int i = 0; i < sort.nodes(); i++) {
            NodeId id = new NodeId((source.isPresent() ? "s" : "n") + (i + 1));
            boolean isLast = i == sort.nodes() - 1;
            MemberKind kind = isLast && sort.hasWitness() ? MemberKind.WITNESS : MemberKind.DATA;
            members.add(placing.apply(new Member(
                    id, kind, id + ":1", id + ":2", id + ":3", sort.priorities().get(i), 1)));
        }
        this.layout = Layout.of(members);
        raft.setListeners(members.stream()
                .filter(member -> !member.isVoter())
                .map(Member::id)
                .collect(Collectors.toSet()));
        this.bootstrapCommand = new FoundCluster("simulated", members, sort.settings(), source.map(World::asSource));
        for (Member member : members) {
            double rate = 1 + dice.between(-DRIFT, DRIFT) / 2;
            hosts.add(new Host(member, this, dice.split(), rate));
        }
        for (Host host : hosts) {
            byName.put(host.id(), host);
            others.put(host.id(), serversExcept(host));
        }
        source.ifPresent(other -> {
            remote = other.servers();
            other.remote = servers();
        });
    }

    List<SimPostgres> servers() {
        return hosts.stream()
                .filter(host -> !host.isWitness())
                .map(Host::postgres)
                .toList();
    }

    /** Returns the servers of the other cluster, if there is one. */
    List<SimPostgres> remote() {
        return remote;
    }

    boolean isRemote(NodeId node) {
        return !remote.isEmpty() && !byName.containsKey(node);
    }

    Source asSource() {
        return new Source(
                bootstrapCommand.members().stream()
                        .filter(Member::isData)
                        .map(Member::postgresAddress)
                        .toList(),
                false,
                "",
                "");
    }

    private List<SimPostgres> serversExcept(Host one) {
        return hosts.stream()
                .filter(host -> !host.isWitness() && host != one)
                .map(Host::postgres)
                .toList();
    }

    Layout layout() {
        return layout;
    }

    Events events() {
        return events;
    }

    Network network() {
        return network;
    }

    RaftGroup raft() {
        return raft;
    }

    Parts parts() {
        return parts;
    }

    Checks check() {
        return check;
    }

    Overlaps overlaps() {
        return overlaps;
    }

    CleanRestarts restarts() {
        return restarts;
    }

    PolicyGuarantees guarantees() {
        return guarantees;
    }

    WalLoss walLoss() {
        return walLoss;
    }

    PolicyCoverage coverage() {
        return coverage;
    }

    /** Proposes a command on the Raft leader, if there is one, and ignores the outcome. */
    void submit(ClusterCommand command) {
        raft.leader().ifPresent(leader -> host(leader).raft().propose(command, outcome -> {}));
    }

    Dice dice() {
        return dice;
    }

    FoundCluster bootstrapCommand() {
        return bootstrapCommand;
    }

    /** Returns the latest committed state, whether or not any node has applied it. */
    ClusterState newest() {
        return raft.newest();
    }

    List<Host> hosts() {
        return hosts;
    }

    Host host(NodeId node) {
        return Optional.ofNullable(byName.get(node)).orElseThrow();
    }

    Optional<SimAgent> agent(NodeId node) {
        return host(node).agent();
    }

    Optional<SimPostgres> postgres(NodeId node) {
        return Optional.ofNullable(byName.get(node))
                .map(Host::postgres)
                .or(() -> remote.stream()
                        .filter(server -> server.node.equals(node))
                        .findFirst());
    }

    /** Returns the servers of all other data nodes. */
    List<SimPostgres> others(NodeId node) {
        return Optional.ofNullable(others.get(node)).orElseThrow();
    }

    long nextNumber() {
        return number++;
    }

    long nextIncarnation(NodeId node) {
        return parts.incarnation(node, nextNumber());
    }

    Machines machines() {
        return machines;
    }

    boolean areErrorsOn() {
        return areErrorsOn;
    }

    /** Makes operations fail at random, and agents stall in the middle of operations. */
    void beginErrors() {
        areErrorsOn = true;
    }

    void endErrors() {
        areErrorsOn = false;
    }

    void hangWrites(NodeId node) {
        hangingSince.put(node, events.now());
    }

    /** Returns true if writes have hung for longer than the timeout of the write probe. */
    boolean isHangNoticed(NodeId node) {
        Long since = hangingSince.get(node);
        return since != null && events.now() - since > 3000 * Dice.MS;
    }

    void onTrace(Consumer<String> traceListener) {
        listener = traceListener;
    }

    /** Adds a line to the trace. */
    void trace(String line) {
        listener.accept(line);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        ClusterState state = newest();
        text.append(raft).append("; ").append(network).append('\n');
        text.append(state.lease())
                .append(' ')
                .append(state.established())
                .append(' ')
                .append(state.pause());
        text.append(' ').append(state.vacancy()).append(' ').append(state.switchover());
        text.append("\ndesired ").append(state.settings()).append("\nactive ").append(state.activeSettings());
        hosts.forEach(host -> text.append("\n  ").append(host));
        return text.toString();
    }
}
