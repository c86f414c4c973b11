package io.quorate.agent.simulation;

import static io.quorate.agent.simulation.SiteProfile.LOCAL_PAIR_AND_REMOTE_NODE;
import static io.quorate.agent.simulation.SiteProfile.PRIMARY_AND_REMOTE_PAIR;
import static io.quorate.agent.simulation.SiteProfile.REMOTE_PAIR_AMONG_THREE_SITES_AND_WITNESS;
import static io.quorate.agent.simulation.SiteProfile.TWO_PAIRS_AND_THIRD_SITE;
import static io.quorate.agent.simulation.SiteProfile.TWO_PAIRS_AND_WITNESS;
import static io.quorate.agent.simulation.SiteProfile.TWO_SITES_AND_WITNESS;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.config.PolicyAssignments;
import io.quorate.agent.core.decision.operator.Loss;
import io.quorate.agent.core.decision.operator.Loss.Outcome;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.consensus.command.ChangePolicy;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PolicyVersion;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulates clusters with sites, cascading standbys and read replicas. {@code -Dsites.runs} sets the number of runs. */
@ExtendWith(SuppressAgentLogs.class)
@Tag("lengthy")
@Tag("sampled")
class SitesSimulationTest {
    private static final long SECOND = 1000 * Dice.MS;
    private static final int RUNS = Integer.getInteger("sites.runs", 20);

    /** A lease of the default duration, 6 s, has expired after this long without a renewal. */
    private static final int LEASE_EXPIRY_SECONDS = 7;

    @Test
    void what_the_status_predicts_is_what_happens() {
        Map<String, Integer> counts = new TreeMap<>();
        long first = Seeds.first(0);
        for (long seed = first; seed < first + RUNS; seed++) {
            try (Run run = new Run(SiteProfile.draw(seed, ClusterProfile.Machines.GOOD, Parts.SITES))) {
                counts.merge(checkPrediction(run), 1, Integer::sum);
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
        System.out.println("predictions: " + counts);
    }

    /** With this seed, n3 takes over after the loss of the primary n1 and of its own upstream n2. */
    @Test
    void the_prediction_includes_a_standby_whose_upstream_is_lost() {
        try (Run run = new Run(SiteProfile.draw(144727606100147L, ClusterProfile.Machines.GOOD, Parts.SITES))) {
            assertThat(checkPrediction(run)).isEqualTo(Outcome.FAILS_OVER.name());
        }
    }

    private static String checkPrediction(Run run) {
        run.settle();
        World world = run.world;
        NodeId primary = run.primary();
        Set<NodeId> lost = drawLoss(world, primary);
        ClusterView view =
                world.agent(world.raft().leader().orElseThrow()).orElseThrow().view();
        Loss loss = Loss.of(view, "", lost).orElseThrow();

        lost.forEach(node -> world.host(node).powerOff());
        boolean isKept = world.hosts().stream()
                .anyMatch(host -> !host.isOff()
                        && !host.isWitness()
                        && run.acknowledged.orElseThrow().isPrefixOf(host.postgres().disk.wal));
        run.passSeconds(LEASE_EXPIRY_SECONDS);
        boolean hasResumed = run.acknowledgesWithin(15);

        Outcome actual;
        if (world.raft().leader().isEmpty()) {
            actual = Outcome.NO_QUORUM;
        } else if (hasResumed) {
            actual = run.primary().equals(primary) ? Outcome.CONTINUES : Outcome.FAILS_OVER;
        } else {
            actual = world.newest().lease().isEmpty() ? Outcome.NEEDS_OPERATOR : Outcome.WRITES_WAIT;
        }
        Supplier<String> context =
                () -> loss + "\n" + view.state().sync() + "\n" + world.layout().sites() + "\n" + world;
        assertThat(isKept || loss.mayLoseWrites()).as(context).isTrue();
        assertThat(actual)
                .as(context)
                .isIn(
                        loss.outcome() == Outcome.UNCERTAIN
                                ? Set.of(Outcome.FAILS_OVER, Outcome.NEEDS_OPERATOR, Outcome.WRITES_WAIT)
                                : Set.of(loss.outcome()));
        if (loss.outcome().isAutomatic()) {
            assertThat(loss.detail()).as(context).contains(run.primary().name());
        }
        return loss.outcome() + (isKept ? "" : " with lost writes");
    }

    /** Draws a node or its site, and sometimes one more node. */
    private static Set<NodeId> drawLoss(World world, NodeId primary) {
        Dice dice = world.dice();
        NodeId node = dice.happens(0.5) ? primary : dice.oneOf(world.hosts()).id();
        Set<NodeId> lost = new TreeSet<>(Set.of(node));
        if (dice.happens(0.6)) {
            lost.addAll(world.layout().sites().getOrDefault(world.layout().siteOf(node), Set.of()));
        }
        if (dice.happens(0.35)) {
            lost.add(dice.oneOf(world.hosts()).id());
        }
        return lost;
    }

    @Test
    void random_faults_violate_no_invariant() {
        new SimulationRuns(Parts.upgraded(Parts.SITES)).run(Seeds.first(0), Math.max(3, RUNS / 10));
    }

    @Test
    void a_cascaded_standby_takes_the_place_of_its_lost_upstream_and_returns_to_it() {
        NodeId upstream = new NodeId("n3");
        NodeId cascaded = new NodeId("n4");
        try (Run run = Run.cascading(1, TWO_PAIRS_AND_WITNESS)) {
            run.settle();
            SimPostgres server = run.world.host(cascaded).postgres();
            assertThat(server.upstream()).contains(upstream);
            assertThat(run.synchronous()).containsExactly(upstream);

            run.world.host(upstream).powerOff();
            assertThat(run.until(10, () -> run.synchronous().equals(Set.of(cascaded))))
                    .isTrue();

            run.world.host(upstream).powerOn();
            assertThat(run.until(
                            60, () -> server.isStreaming() && server.upstream().equals(Optional.of(upstream))))
                    .isTrue();

            run.world.network().cut(upstream, cascaded);
            assertThat(run.until(
                            10, () -> server.isStreaming() && server.upstream().equals(Optional.of(run.primary()))))
                    .isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"power", "link", "receiver", "server"})
    void a_cascaded_standby_replaces_a_lost_standby_for_which_strict_commits_wait(String fault) {
        try (Run run = Run.cascading(1, REMOTE_PAIR_AMONG_THREE_SITES_AND_WITNESS)) {
            run.settle();
            run.setPolicy(Map.of("durability", "strict", "acknowledgements", "2"));
            NodeId lost = new NodeId("n4");
            assertThat(run.until(20, () -> run.synchronous().equals(Set.of(new NodeId("n2"), lost))))
                    .isTrue();

            Host host = run.world.host(lost);
            switch (fault) {
                case "power" -> host.powerOff();
                case "link" -> run.cut(lost, run.primary());
                case "receiver" -> host.postgres().freezeReceiver();
                default -> host.postgres().hang();
            }
            run.passSeconds(2);

            assertThat(run.acknowledgesWithin(15)).as(run.world::toString).isTrue();

            if (host.isOff()) {
                host.powerOn();
                SimPostgres cascaded = run.world.host(new NodeId("n3")).postgres();
                assertThat(run.until(60, () -> cascaded.upstream().equals(Optional.of(new NodeId("n2")))))
                        .as("n3 returns to its upstream")
                        .isTrue();
            }
        }
    }

    @Test
    void an_upstream_that_stalls_without_noticing_does_not_block_commits() {
        try (Run run = Run.cascading(1, PRIMARY_AND_REMOTE_PAIR)) {
            run.settle();
            run.setPolicy("durability", "strict");

            run.world.host(new NodeId("n2")).postgres().freezeReceiver();
            run.passSeconds(2);

            assertThat(run.acknowledgesWithin(10)).isTrue();
        }
    }

    /** The primary's site cannot renew the lease or learn of the new primary, but its agents still report to that primary. */
    @ParameterizedTest
    @CsvSource({TWO_PAIRS_AND_WITNESS + ", 1", TWO_PAIRS_AND_WITNESS + ", 2", TWO_PAIRS_AND_THIRD_SITE + ", 2"})
    void writes_resume_without_the_link_between_the_sites_of_the_primary_and_the_coordinator(
            String layout, String copies) {
        for (int seed = 0; seed < Math.max(1, RUNS / 100); seed++) {
            try (Run run = Run.of(seed, layout)) {
                World world = run.world;
                run.settle();
                run.setPolicy("acknowledgements", copies);

                for (NodeId one : run.siteOf(run.primary())) {
                    run.siteOf(world.raft().leader().orElseThrow()).forEach(other -> run.cut(one, other));
                }
                run.passSeconds(LEASE_EXPIRY_SECONDS);

                assertThat(run.acknowledgesWithin(15))
                        .as("seed %d: %s", seed, world)
                        .isTrue();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"n3", "n4"})
    void an_election_gets_the_promise_of_a_standby_that_cannot_reach_the_coordinator(String standby) {
        try (Run run = Run.of(1, TWO_PAIRS_AND_WITNESS)) {
            run.settle();
            run.cutFromCoordinator(new NodeId(standby));
            run.passSeconds(3);

            run.world.host(run.primary()).powerOff();

            run.requireOneFailover();
        }
    }

    @Test
    void a_strict_cluster_accepts_writes_without_the_link_between_its_primary_and_its_witness() {
        try (Run run = Run.of(1, TWO_SITES_AND_WITNESS)) {
            run.settle();
            run.setPolicy("durability", "strict");

            run.cutFromCoordinator(run.primary());

            run.requireOneFailover();
        }
    }

    @Test
    void the_only_remote_standby_is_replaced_before_it_restarts() {
        try (Run run = Run.of(1, LOCAL_PAIR_AND_REMOTE_NODE)) {
            run.settle();
            Host remote = run.world.host(new NodeId("n3"));
            assertThat(run.synchronous()).containsExactly(remote.id());

            remote.restartServer();

            assertThat(run.until(10, () -> !remote.postgres().isRunning())).isTrue();
            assertThat(run.synchronous()).containsExactly(new NodeId("n2"));
            assertThat(run.until(20, () -> run.synchronous().equals(Set.of(remote.id()))))
                    .isTrue();
        }
    }

    @Tag("slow")
    @Test
    void read_replicas_do_not_lengthen_a_failover_and_add_messages_linearly() {
        List<Cost> costs = Stream.of(0, 10, 20).map(SitesSimulationTest::cost).toList();
        System.out.println("0, 10 and 20 replicas: " + costs);

        assertThat(costs.get(2).failoverMillis).isLessThan(costs.get(0).failoverMillis + 300);
        assertThat(costs.get(2).messages - costs.get(1).messages)
                .isLessThan(1.1 * (costs.get(1).messages - costs.get(0).messages));
    }

    /** The mean time from the expiry of the lease until the next primary accepts clients, and the messages per second. */
    private record Cost(double failoverMillis, double messages) {}

    private static Cost cost(int replicas) {
        // A single failover takes between 0.35 and 0.9 s. Runs without replicas are cheap.
        int runs = Math.max(replicas == 0 ? 10 : 3, RUNS / 250);
        double nanos = 0;
        double messages = 0;
        for (int seed = 0; seed < runs; seed++) {
            try (Run run = Run.of(seed, SiteProfile.threeSitesWithReadReplicas(replicas))) {
                World world = run.world;
                run.settle();
                messages -= world.network().messages();
                run.passSeconds(2);
                messages += world.network().messages();
                NodeId primary = run.primary();
                world.host(primary).powerOff();
                assertThat(run.until(10, () -> world.newest().lease().isEmpty()))
                        .isTrue();
                // A replica that still reports, but whose server does not respond, must not be awaited.
                world.others(primary).stream().skip(2).limit(1).forEach(SimPostgres::hang);
                nanos -= world.events().now();
                assertThat(run.until(
                                10,
                                () -> world.others(primary).stream()
                                        .anyMatch(server -> server.isWritable() && server.admitsClients())))
                        .isTrue();
                nanos += world.events().now();
            }
        }
        return new Cost(nanos / runs / Dice.MS, messages / runs / 2);
    }

    /** A cluster with writing clients, in which every invariant is checked after every event. */
    private static final class Run implements AutoCloseable, Invariant {
        final World world;
        Optional<Wal> acknowledged = Optional.empty();
        private final Clients clients;

        Run(World world) {
            this.world = world;
            this.clients = new Clients(world, world.dice().split());
        }

        /** Creates a cluster with one of the layouts of {@link SiteProfile}, in which all standbys stream from the primary. */
        static Run of(long seed, String layout) {
            return create(seed, layout, false);
        }

        /** Creates a cluster in which the upstream of each node is the previous node of its site. */
        static Run cascading(long seed, String layout) {
            return create(seed, layout, true);
        }

        private static Run create(long seed, String layout, boolean cascades) {
            ClusterProfile profile = new ClusterProfile(
                    layout.length(),
                    SiteProfile.hasWitness(layout),
                    Collections.nCopies(layout.length(), Member.DEFAULT_PRIORITY),
                    ClusterSettings.DEFAULT,
                    ClusterProfile.Machines.GOOD);
            return new Run(
                    new World(seed, profile, Parts.SITES, member -> SiteProfile.place(member, layout, cascades)));
        }

        void settle() {
            world.check().addListener(this);
            world.hosts().forEach(Host::startAgent);
            assertThat(until(60, () -> SimulationRun.isHealthy(world)))
                    .as(world::toString)
                    .isTrue();
            clients.begin(3);
            passSeconds(8);
        }

        @Override
        public void acknowledged(SimPostgres primary, Wal write) {
            acknowledged = Optional.of(write);
        }

        NodeId primary() {
            return world.newest().lease().orElseThrow().holder();
        }

        void setPolicy(String name, String value) {
            setPolicy(Map.of(name, value));
        }

        void setPolicy(Map<String, String> values) {
            ClusterSettings policy = PolicyAssignments.apply(ClusterSettings.DEFAULT, values);
            world.submit(new ChangePolicy(new PolicyVersion(1, policy, "ops", 0)));
            assertThat(until(10, () -> world.newest().activeSettings().equals(policy)))
                    .isTrue();
        }

        void cut(NodeId one, NodeId other) {
            world.network().cut(one, other);
            world.network().cut(other, one);
        }

        /** Makes the witness the coordinator, and cuts its link to the node. */
        void cutFromCoordinator(NodeId node) {
            // The simulated agents measure their links only if their disks have a delay.
            world.hosts().forEach(host -> world.raft().member(host.id()).slowDownDisk(1));
            NodeId witness = world.hosts().getLast().id();
            world.raft().transfer(world.raft().leader().orElseThrow(), witness);
            passSeconds(2);
            assertThat(world.raft().leader()).contains(witness);
            cut(node, witness);
        }

        void requireOneFailover() {
            NodeId former = primary();
            passSeconds(LEASE_EXPIRY_SECONDS);
            assertThat(acknowledgesWithin(20)).as(world::toString).isTrue();
            assertThat(primary()).isNotEqualTo(former);
            Epoch epoch = world.newest().lastEpoch();
            passSeconds(25);
            assertThat(acknowledgesWithin(2)).as(world::toString).isTrue();
            assertThat(world.newest().lastEpoch()).isEqualTo(epoch);
        }

        Set<NodeId> siteOf(NodeId node) {
            return world.layout().sites().getOrDefault(world.layout().siteOf(node), Set.of());
        }

        Set<NodeId> synchronous() {
            return world.newest().established().orElseThrow().members().keySet();
        }

        boolean acknowledgesWithin(int seconds) {
            long before = clients.acknowledged();
            return until(seconds, () -> clients.acknowledged() > before);
        }

        /** Lets the cluster run for this much simulated time. */
        void passSeconds(int seconds) {
            until(seconds, () -> false);
        }

        boolean until(int seconds, BooleanSupplier condition) {
            long end = world.events().now() + seconds * SECOND;
            while (!condition.getAsBoolean() && world.events().next(end)) {
                world.check().check();
            }
            return condition.getAsBoolean();
        }

        @Override
        public void close() {
            world.hosts().forEach(host -> host.agent().ifPresent(SimAgent::kill));
        }
    }
}
