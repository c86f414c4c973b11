package io.quorate.chaos.workload;

import io.quorate.chaos.check.BankChecker;
import io.quorate.chaos.history.Operation;
import io.quorate.chaos.history.Recorder;
import io.quorate.chaos.lab.ClientMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs all clients of a chaos test. Each client location has one client that follows the primary, and one that stays
 * connected to the initial primary. Each host has a prober that queries its identity and whether it accepts writes, and
 * a client that commits there with {@code synchronous_commit=local}. One more client number is reserved for the final
 * reads.
 */
public final class Workload implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofMillis(40);
    private static final Duration PROBE = Duration.ofMillis(300);
    private static final Duration LOCAL_COMMIT = Duration.ofMillis(100);

    private final List<Client> clients = new ArrayList<>();
    private final Recorder recorder;
    private final String password;
    private final int lastNumber;
    private final AtomicLong elements = new AtomicLong();

    private Workload(Recorder recorder, String password, int lastNumber) {
        this.recorder = recorder;
        this.password = password;
        this.lastNumber = lastNumber;
    }

    /** Returns the number of client numbers that a recorder needs for this workload. */
    public static int concurrency(int locations, int hosts) {
        return 2 * locations + 2 * hosts + 1;
    }

    /**
     * Creates and starts all clients.
     *
     * @param hosts the hosts that run PostgreSQL
     * @param primary the current primary
     */
    public static Workload start(
            Recorder recorder,
            String password,
            List<ClientMachine> locations,
            List<String> hosts,
            String primary,
            SplittableRandom random) {
        Workload workload = new Workload(recorder, password, concurrency(locations.size(), hosts.size()) - 1);
        for (ClientMachine location : locations) {
            for (Route route : List.of(Route.toPrimary(location), Route.direct(location, primary))) {
                OperationMix mix = new OperationMix(random.split(), workload.elements);
                workload.add(route, mix::next, PAUSE);
            }
        }
        ClientMachine last = locations.getLast();
        for (String host : hosts) {
            workload.add(Route.direct(last, host), () -> new Operation.Probe(host, Optional.empty()), PROBE);
            // The first client location still reaches a primary that is partitioned together with a client.
            workload.add(Route.direct(locations.get(0), host), () -> new Operation.LocalCommit(host), LOCAL_COMMIT);
        }
        workload.clients.forEach(Client::start);
        return workload;
    }

    private void add(Route route, Supplier<Operation> operations, Duration pause) {
        clients.add(new Client(clients.size(), recorder, new Session(route, password), operations, pause));
    }

    /** Returns the checker for the bank workload, with its accounts and their total balance. */
    public static BankChecker bank() {
        Set<Integer> accounts =
                IntStream.rangeClosed(1, Schema.ACCOUNTS).boxed().collect(Collectors.toSet());
        return new BankChecker(accounts, Schema.ACCOUNTS * Schema.BALANCE, true);
    }

    /** Runs the final reads. Must be called after {@link #stop}, when all faults have been healed. */
    public void runFinalReads(Route route) {
        try (Session session = Session.withLongTimeout(route, password)) {
            for (Operation operation : List.of(
                    Operation.SetRead.whole(true, Optional.empty()),
                    OperationMix.readOfLists(elements.get()),
                    new Operation.Balances(Optional.empty()),
                    new Operation.Count(Optional.empty()))) {
                Client.once(lastNumber, recorder, session, operation);
            }
        }
    }

    /** Stops all clients. Each one records the outcome of its current operation, and starts no other. */
    public void stop() {
        clients.forEach(Client::end);
        clients.forEach(Client::close);
    }

    @Override
    public void close() {
        stop();
    }
}
