package io.quorate.deploy.benchmark;

import static io.quorate.deploy.benchmark.BenchmarkIT.NO_TLS;
import static io.quorate.deploy.benchmark.BenchmarkIT.ROUNDS;
import static io.quorate.deploy.benchmark.BenchmarkIT.sleep;
import static io.quorate.deploy.benchmark.BenchmarkIT.timed;
import static io.quorate.deploy.benchmark.ComparedCluster.NODES;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.IdleCost;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.NodeDisks;
import io.quorate.deploy.harness.Pgbench;
import io.quorate.deploy.harness.Routes;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.Waiting;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Measures two running clusters alternately, and saves the report in {@code output} after every round. */
record PatroniComparison(ComparedQuorate quorate, PatroniCluster patroni, BenchmarkReport report, Path output) {
    private static final int FIRST_ROUNDS = Integer.getInteger("benchmark.first.rounds", ROUNDS);
    private static final Duration BEFORE_IDLE = Duration.ofSeconds(30);
    private static final Duration IDLE = Duration.ofSeconds(20);

    /** After this time, Java's JIT compiler has almost finished its work. */
    private static final Duration WARM = Duration.ofMinutes(10);

    private static final Duration PGBENCH_WARM_UP = Duration.ofSeconds(2);
    private static final Duration PGBENCH = Duration.ofSeconds(6);
    private static final Duration BEFORE_FAULT = Duration.ofSeconds(2);

    /** How long a primary stays degraded. */
    private static final Duration FAULT = Duration.ofSeconds(Integer.getInteger("benchmark.fault.seconds", 90));
    /** The writes must continue for this long before an outage counts as over. */
    private static final Duration SETTLED = Duration.ofSeconds(1);

    /** Returns the timeline. Every promotion starts a new one. */
    private static final String TIMELINE =
            "SELECT ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint";

    private enum Event {
        SWITCHOVER,
        POSTGRESQL_KILLED,
        HOST_LOST
    }

    private interface Measurement {
        double take(ComparedCluster cluster) throws IOException, SQLException;
    }

    /** Injects a fault, takes one sample from the load, and ends the fault. */
    private interface Degradation {
        double measure(Clients clients, String primary, InsertLoad load) throws IOException;
    }

    void run(String part) throws IOException, SQLException {
        switch (part) {
            case "commands" -> statusCommand();
            case "idle" -> idle();
            case "pgbench" -> throughput();
            case "switchover" -> repeated("switchover", Event.SWITCHOVER);
            case "postmaster" -> repeated("postmaster killed", Event.POSTGRESQL_KILLED);
            case "host" -> hostLost();
            case "rejoin" -> rejoin();
            case "first-switchover" -> first("switchover", Event.SWITCHOVER);
            case "first-postmaster" -> first("postmaster killed", Event.POSTGRESQL_KILLED);
            case "blocked-port" ->
                degraded(
                        "primary's port blocked for up to " + FAULT.toSeconds() + " s",
                        "ms",
                        Clients::outageWithBlockedPort);
            default -> throw new IllegalArgumentException("unknown part " + part);
        }
    }

    void slowDisk(NodeDisks ofQuorate, NodeDisks ofPatroni) throws IOException, SQLException {
        degraded(
                "commits left with a slow disk on the primary",
                "%",
                (clients, primary, load) -> Clients.percentWithSlowDisk(
                        clients.cluster() instanceof PatroniCluster ? ofPatroni : ofQuorate, primary, load));
    }

    void save() throws IOException {
        report.write(output, "comparison");
    }

    private void statusCommand() throws IOException, SQLException {
        both().forEach(ComparedCluster::runStatusCommand);
        for (int round = 0; round < ROUNDS; round++) {
            pair("status command", "ms", round, cluster ->
                    (double) timed(cluster::runStatusCommand).toMillis());
        }
    }

    private void idle() throws IOException, SQLException {
        long warm = System.nanoTime() + WARM.toNanos();
        sleep(BEFORE_IDLE);
        sampleIdle(" per node, first minutes");
        sleep(Duration.ofNanos(warm - System.nanoTime()));
        sampleIdle(" per node, warm");
    }

    /** Measures both clusters during the same intervals. */
    private void sampleIdle(String phase) throws IOException, SQLException {
        for (int round = 0; round < ROUNDS; round++) {
            double quorateBefore = meanProcessorNanos(quorate);
            double patroniBefore = meanProcessorNanos(patroni);
            double percent = timed(() -> sleep(IDLE)).toNanos() / 100.0;
            report.compare(
                    "idle CPU" + phase,
                    "% of a processor",
                    (meanProcessorNanos(quorate) - quorateBefore) / percent,
                    (meanProcessorNanos(patroni) - patroniBefore) / percent);
            pair("private memory" + phase, "MiB", round, cluster -> meanMebibytes(cluster, "RssAnon"));
            pair("resident memory" + phase, "MiB", round, cluster -> meanMebibytes(cluster, "VmRSS"));
        }
    }

    /** Suspends the other cluster during each run. Otherwise both results would include the CPU use of both. */
    private void throughput() throws IOException, SQLException {
        for (ComparedCluster cluster : both()) {
            pgbench(cluster).fill();
            for (String node : NODES) {
                cluster.sql(node, "CHECKPOINT");
            }
        }
        for (int round = 0; round < ROUNDS; round++) {
            pair("pgbench throughput", "tps", round, cluster -> {
                ComparedCluster other = cluster instanceof PatroniCluster ? quorate : patroni;
                Pgbench pgbench = pgbench(cluster);
                return other.whileSuspended(() -> {
                    cluster.awaitHealthy();
                    pgbench.throughput(PGBENCH_WARM_UP);
                    return pgbench.throughput(PGBENCH);
                });
            });
        }
    }

    /** Discards one event, so that no sample is the first event of the agents. */
    private void repeated(String figure, Event event) throws IOException, SQLException {
        try (Routes routes = new Routes()) {
            Clients ofQuorate = Clients.start(quorate, routes, report);
            Clients ofPatroni = Clients.start(patroni, routes, report);
            ofQuorate.outageMillis(event, Duration.ZERO);
            for (int round = 0; round < ROUNDS; round++) {
                Duration delay = delay(round, ROUNDS);
                compare(figure, ofQuorate.outageMillis(event, delay), ofPatroni.outageMillis(event, delay));
            }
        }
    }

    /** Restarts only Quorate's agents and its controller, because Patroni has no JIT compiler to warm up. */
    private void first(String figure, Event event) throws IOException, SQLException {
        try (Routes lasting = new Routes()) {
            Clients ofPatroni = Clients.start(patroni, lasting, report);
            for (int round = 0; round < FIRST_ROUNDS; round++) {
                restartAgents(quorate);
                try (Routes routes = new Routes()) {
                    Clients ofQuorate = Clients.start(quorate, routes, report);
                    Duration delay = delay(round, FIRST_ROUNDS);
                    compare(
                            figure + ", first after the agents' start",
                            ofQuorate.outageMillis(event, delay),
                            ofPatroni.outageMillis(event, delay));
                }
            }
        }
    }

    private static void restartAgents(ComparedQuorate cluster) throws IOException {
        String timeline = cluster.sql(cluster.awaitHealthy(), TIMELINE);
        for (String node : NODES) {
            cluster.restartAgent(node);
            assertThat(cluster.sql(cluster.awaitHealthy(), TIMELINE))
                    .as("the timeline after restarting the agent of " + node)
                    .isEqualTo(timeline);
        }
    }

    /**
     * Compares one sample of Patroni with both modes of Quorate. The order is fixed, because the two other samples fill
     * the 30 seconds that must pass between eager failovers.
     */
    private void hostLost() throws IOException, SQLException {
        try (Routes routes = new Routes()) {
            Clients standard = Clients.start(quorate, routes, report);
            Clients ofPatroni = Clients.start(patroni, routes, report);
            // The configuration of HAProxy depends on the policy.
            quorate.setEagerFailover(true);
            Clients ofEager = Clients.start(quorate, routes, report);
            for (int round = 0; round < ROUNDS; round++) {
                Duration delay = delay(round, ROUNDS);
                quorate.setEagerFailover(true);
                Map<String, Double> eager = ofEager.outageMillis(Event.HOST_LOST, delay);
                quorate.setEagerFailover(false);
                Map<String, Double> reference = ofPatroni.outageMillis(Event.HOST_LOST, delay);
                compare("host lost", standard.outageMillis(Event.HOST_LOST, delay), reference);
                compare("host lost, eager failover", eager, reference);
            }
        }
    }

    private void rejoin() throws IOException, SQLException {
        for (int round = 0; round < ROUNDS; round++) {
            Duration delay = delay(round, ROUNDS);
            pair("return of a diverged primary until it streams", "ms", round, cluster ->
                    (double) new DivergedPrimary(cluster).rejoin(delay).toMillis());
        }
    }

    /** Takes one pair of samples, each through the product's recommended route. */
    private void degraded(String figure, String unit, Degradation fault) throws IOException, SQLException {
        pair(figure, unit, 0, cluster -> {
            try (Routes routes = new Routes()) {
                return Clients.start(cluster, routes, report)
                        .during(
                                fault,
                                cluster instanceof PatroniCluster
                                        ? ComparedCluster.HAPROXY
                                        : ComparedCluster.PGBOUNCER);
            }
        });
    }

    /** Compares each route of Quorate with Patroni behind HAProxy. */
    private void compare(String figure, Map<String, Double> ofQuorate, Map<String, Double> ofPatroni)
            throws IOException {
        double reference = Objects.requireNonNull(ofPatroni.get(ComparedCluster.HAPROXY));
        ofQuorate.forEach(
                (route, outage) -> report.compare(figure + ", Quorate through " + route, "ms", outage, reference));
        save();
    }

    /** Spreads the events evenly over 3 s, so that they meet different phases of the renewals and of {@code loop_wait}. */
    private static Duration delay(int round, int rounds) {
        return BEFORE_FAULT.plus(Duration.ofSeconds(3L * round).dividedBy(rounds));
    }

    /** The routes to one cluster, as JDBC URLs without options. */
    private record Clients(ComparedCluster cluster, Map<String, String> urls, BenchmarkReport report) {
        static Clients start(ComparedCluster cluster, Routes routes, BenchmarkReport report) throws IOException {
            Map<String, String> urls = new TreeMap<>(cluster.startRoutes(routes));
            urls.replaceAll((route, address) -> "jdbc:postgresql://" + address + login(cluster));
            return new Clients(cluster, urls, report);
        }

        /** Returns the write outage of each route, after the cluster has recovered and every acknowledged row has been found. */
        Map<String, Double> outageMillis(Event event, Duration delay) throws IOException, SQLException {
            String primary = cluster.awaitHealthy();
            Map<String, InsertLoad> loads = new TreeMap<>();
            Map<String, Double> outages = new TreeMap<>();
            try {
                for (Map.Entry<String, String> route : urls.entrySet()) {
                    awaitOnlyPrimary(route.getValue());
                    loads.put(
                            route.getKey(),
                            InsertLoad.start(route.getValue(), route.getKey(), BenchmarkIT.BETWEEN_ATTEMPTS, TIMELINE));
                }
                sleep(delay);
                inject(event, primary);
                long settled = System.nanoTime() + SETTLED.toNanos();
                Waiting.until(
                        "the clients write again",
                        Incident.STREAMS,
                        () -> loads.values().stream()
                                .noneMatch(load -> load.acknowledgements()
                                        .begunAfter(settled)
                                        .isEmpty()),
                        cluster::describe);
                loads.forEach((route, load) -> outages.put(
                        route, (double) load.acknowledgements().longestGap().toMillis()));
            } finally {
                loads.values().forEach(InsertLoad::close);
            }
            if (event == Event.HOST_LOST) {
                cluster.network().heal();
                cluster.startHost(primary);
            }
            assertNothingLost(loads.values(), event.toString());
            if (cluster instanceof ComparedQuorate own) {
                long admitted = own.admissionNanos();
                loads.forEach((route, load) -> report.add(
                        event + ": from the admission of clients to a commit through " + route,
                        Duration.ofNanos(load.acknowledgements().all().stream()
                                .mapToLong(answer -> answer.at() - admitted)
                                .filter(after -> after > 0)
                                .findFirst()
                                .orElseThrow())));
            }
            return outages;
        }

        private void assertNothingLost(Collection<InsertLoad> loads, String event) throws SQLException {
            try (ServerProbe probe = new ServerProbe("jdbc:" + direct(cluster))) {
                for (InsertLoad load : loads) {
                    Set<Long> missing = new TreeSet<>(load.acknowledgements().ids());
                    missing.removeAll(probe.ids(load.table()));
                    assertThat(missing)
                            .as("acknowledged rows that %s lost after %s", cluster, event)
                            .isEmpty();
                }
            }
        }

        double during(Degradation fault, String route) throws IOException, SQLException {
            String primary = cluster.awaitHealthy();
            String url = Objects.requireNonNull(urls.get(route));
            awaitOnlyPrimary(url);
            InsertLoad load = InsertLoad.start(url, route, BenchmarkIT.BETWEEN_ATTEMPTS, TIMELINE);
            double sample;
            try (load) {
                sample = fault.measure(this, primary, load);
                int count = load.count();
                Waiting.until(
                        "the client writes again", Incident.STREAMS, () -> load.count() > count, cluster::describe);
            }
            assertNothingLost(List.of(load), "the primary was degraded");
            return sample;
        }

        /** Compares the commits in the last third of the fault with those in an equal time before it, after a warm-up. */
        static double percentWithSlowDisk(NodeDisks disks, String primary, InsertLoad load) throws IOException {
            Duration third = FAULT.dividedBy(3);
            sleep(third);
            int before = commitsIn(third, load);
            Duration delay = Duration.ofSeconds(1);
            load.acknowledgements().resetGaps();
            disks.limit(primary, 0, delay);
            try {
                sleep(FAULT.minus(third));
                assertThat(load.acknowledgements().longestGap())
                        .as("the delay has reached PostgreSQL")
                        .isGreaterThan(delay);
                return 100.0 * commitsIn(third, load) / before;
            } finally {
                disks.limitAll(0);
            }
        }

        private static int commitsIn(Duration time, InsertLoad load) {
            int before = load.count();
            sleep(time);
            return load.count() - before;
        }

        /**
         * Returns the time until a new insert commits, or the length of the fault if none does. An earlier insert does not
         * count, because its response can still leave the host when the primary stops waiting for its standbys.
         */
        double outageWithBlockedPort(String primary, InsertLoad load) {
            String rule = " INPUT -i eth0 -p tcp --dport " + NetworkedCluster.POSTGRES + " -j DROP";
            sleep(FAULT.dividedBy(3));
            cluster.network().iptables(primary, "-A" + rule);
            try {
                long blocked = System.nanoTime();
                while (System.nanoTime() - blocked < FAULT.toNanos()
                        && load.acknowledgements().begunAfter(blocked).isEmpty()) {
                    sleep(SETTLED);
                }
                return (double) load.acknowledgements().begunAfter(blocked).stream()
                        .map(answer -> Duration.ofNanos(answer.at() - blocked))
                        .findFirst()
                        .orElse(FAULT)
                        .toMillis();
            } finally {
                cluster.network().iptables(primary, "-D" + rule);
            }
        }

        private void inject(Event event, String primary) {
            switch (event) {
                case SWITCHOVER -> cluster.switchover();
                case POSTGRESQL_KILLED -> cluster.killPostmaster(primary);
                case HOST_LOST -> {
                    cluster.network().unplug(primary);
                    cluster.crashHost(primary);
                }
            }
        }

        /** Waits until HAProxy, which uses its servers in turn, has noticed the previous event. */
        private void awaitOnlyPrimary(String url) {
            Waiting.until(
                    "the route leads only to the primary",
                    Incident.STREAMS,
                    () -> NODES.stream().allMatch(turn -> {
                        try (ServerProbe probe = new ServerProbe(url)) {
                            return "f".equals(probe.value("SELECT pg_is_in_recovery()"));
                        } catch (SQLException noServer) {
                            return false;
                        }
                    }),
                    cluster::describe);
        }
    }

    private static String direct(ComparedCluster cluster) {
        return "postgresql://" + cluster.network().address(cluster.awaitHealthy()) + login(cluster);
    }

    static String login(ComparedCluster cluster) {
        return "/app?user=app&password=" + URLEncoder.encode(cluster.password(), StandardCharsets.UTF_8);
    }

    /** Measures both clusters. Every second round begins with Patroni. */
    private void pair(String figure, String unit, int round, Measurement measurement) throws IOException, SQLException {
        if (round % 2 == 0) {
            report.compare(figure, unit, measurement.take(quorate), measurement.take(patroni));
        } else {
            double reference = measurement.take(patroni);
            report.compare(figure, unit, measurement.take(quorate), reference);
        }
        save();
    }

    private List<ComparedCluster> both() {
        return List.of(quorate, patroni);
    }

    private Pgbench pgbench(ComparedCluster cluster) {
        return new Pgbench(direct(cluster) + NO_TLS, output);
    }

    private static List<IdleCost> idleCosts(ComparedCluster cluster) throws IOException {
        List<IdleCost> costs = new ArrayList<>();
        for (String node : NODES) {
            costs.add(cluster.idleCost(node));
        }
        return costs;
    }

    private static double meanProcessorNanos(ComparedCluster cluster) throws IOException {
        Duration sum = Duration.ZERO;
        for (IdleCost node : idleCosts(cluster)) {
            sum = sum.plus(node.processorTime());
        }
        return (double) sum.toNanos() / NODES.size();
    }

    private static double meanMebibytes(ComparedCluster cluster, String field) throws IOException {
        double sum = 0;
        for (IdleCost node : idleCosts(cluster)) {
            sum += node.totalMebibytes(field);
        }
        return sum / NODES.size();
    }
}
