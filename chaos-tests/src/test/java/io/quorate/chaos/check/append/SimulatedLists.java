package io.quorate.chaos.check.append;

import static io.quorate.chaos.check.append.AppendScenario.N1;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.History;
import io.quorate.chaos.history.HistoryBuilder;
import io.quorate.chaos.history.Operation.Transaction;
import io.quorate.chaos.history.Stamp;
import io.quorate.chaos.history.Step;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates random clients of a store with atomic transactions and a lagging standby. The store can be given a defect.
 */
final class SimulatedLists {
    static final int CLIENTS = 8;
    private static final int LISTS_AT_A_TIME = 4;
    private static final int ELEMENTS_PER_LIST = 30;

    /** The defect that is injected into the store. */
    enum Defect {
        NONE,
        /** The store occasionally loses the last element of a list. */
        FORGETS,
        /** The store occasionally answers from an older snapshot. */
        STALE,
        /** A transaction reads when it is invoked and writes when it completes. */
        SKEWED,
        /** The standby replays a transaction one list at a time. */
        TORN
    }

    /** A transaction in progress. */
    private static final class Running {
        private final List<Step> steps;
        private final Event invocation;
        private final Map<Long, List<Long>> snapshot;
        private Stamp stamp = N1;
        private @Nullable List<Step> result;

        Running(List<Step> steps, Event invocation, Map<Long, List<Long>> snapshot) {
            this.steps = steps;
            this.invocation = invocation;
            this.snapshot = snapshot;
        }
    }

    private final Random random;
    private final Defect defect;
    private final HistoryBuilder builder = new HistoryBuilder();
    private final Map<Long, List<Long>> lists = new HashMap<>();
    private final Map<Long, List<Long>> past = new HashMap<>();
    private final Map<Long, List<Long>> standby = new HashMap<>();
    private final Deque<Map<Long, List<Long>>> unreplayed = new ArrayDeque<>();
    private final Map<Long, Long> appended = new HashMap<>();
    private final List<@Nullable Running> clients = new ArrayList<>();
    private long firstList;

    private SimulatedLists(long seed, Defect defect) {
        this.random = new Random(seed);
        this.defect = defect;
        for (int i = 0; i < CLIENTS; i++) {
            clients.add(null);
        }
    }

    static History history(long seed, Defect defect, int transactions) {
        SimulatedLists simulated = new SimulatedLists(seed, defect);
        int begun = 0;
        while (begun < transactions) {
            begun += simulated.advance(simulated.random.nextInt(CLIENTS)) ? 1 : 0;
        }
        Set<Long> all = new HashSet<>(simulated.appended.keySet());
        for (int i = 0; i < CLIENTS; i++) {
            while (simulated.clients.get(i) != null) {
                simulated.advance(i);
            }
        }
        all.forEach(key -> simulated.builder.ok(
                new Transaction(List.of(new Step.Read(key, Optional.of(list(simulated.lists, key))))), N1));
        return simulated.builder.history();
    }

    /** Advances the client by one step and returns true if it began a transaction. */
    private boolean advance(int client) {
        Running running = clients.get(client);
        if (running == null) {
            List<Step> steps = steps();
            clients.set(client, new Running(steps, builder.invoke(new Transaction(steps)), snapshot()));
            return true;
        }
        List<Step> result = running.result;
        if (result == null) {
            running.result = apply(running);
        } else {
            clients.set(client, null);
            if (random.nextInt(20) == 0) {
                builder.info(running.invocation);
            } else {
                builder.ok(running.invocation, new Transaction(result), running.stamp);
            }
        }
        return false;
    }

    private Map<Long, List<Long>> snapshot() {
        return defect == Defect.SKEWED ? Map.copyOf(lists) : Map.of();
    }

    private List<Step> steps() {
        if (random.nextInt(5) == 0) {
            return LongStream.range(firstList, firstList + LISTS_AT_A_TIME)
                    .<Step>mapToObj(key -> new Step.Read(key, Optional.empty()))
                    .toList();
        }
        List<Step> steps = new ArrayList<>();
        for (int i = 1 + random.nextInt(4); i > 0; i--) {
            long key = firstList + random.nextInt(LISTS_AT_A_TIME);
            if (random.nextBoolean()) {
                steps.add(new Step.Read(key, Optional.empty()));
            } else {
                long element = appended.merge(key, 1L, Long::sum);
                steps.add(new Step.Append(key, element));
                if (element == ELEMENTS_PER_LIST) {
                    firstList++;
                }
            }
        }
        return List.copyOf(steps);
    }

    private List<Step> apply(Running running) {
        boolean isOnStandby = random.nextInt(2) == 0 && running.steps.stream().allMatch(Step.Read.class::isInstance);
        running.stamp = isOnStandby ? HistoryBuilder.standby("n2", 1) : N1;
        Map<Long, List<Long>> readFrom = isOnStandby ? standby : readFrom(running);
        Map<Long, List<Long>> own = new HashMap<>();
        List<Step> done = new ArrayList<>();
        for (Step step : running.steps) {
            if (step instanceof Step.Append append) {
                own.merge(append.key(), List.of(append.element()), SimulatedLists::joined);
                done.add(step);
            } else {
                List<Long> found = joined(list(readFrom, step.key()), list(own, step.key()));
                done.add(new Step.Read(step.key(), Optional.of(found)));
            }
        }
        own.forEach((key, elements) -> lists.merge(key, elements, SimulatedLists::joined));
        if (defect == Defect.TORN) {
            own.forEach((key, elements) -> unreplayed.add(Map.of(key, elements)));
        } else {
            unreplayed.add(own);
        }
        replay();
        decay();
        return done;
    }

    private Map<Long, List<Long>> readFrom(Running running) {
        return switch (defect) {
            case NONE, FORGETS, TORN -> lists;
            case STALE -> random.nextInt(10) == 0 ? past : lists;
            case SKEWED -> running.snapshot;
        };
    }

    /** Replays on the standby, on average, as many transactions as arrive. */
    private void replay() {
        for (int i = random.nextInt(unreplayed.size() / 2 + 2); i > 0 && !unreplayed.isEmpty(); i--) {
            unreplayed.remove().forEach((key, elements) -> standby.merge(key, elements, SimulatedLists::joined));
        }
    }

    private void decay() {
        if (defect == Defect.STALE && random.nextInt(10) == 0) {
            past.clear();
            past.putAll(lists);
        }
        if (defect == Defect.FORGETS && random.nextInt(10) == 0) {
            lists.computeIfPresent(
                    firstList, (key, list) -> list.isEmpty() ? list : List.copyOf(list.subList(0, list.size() - 1)));
        }
    }

    private static List<Long> list(Map<Long, List<Long>> from, long key) {
        return from.getOrDefault(key, List.of());
    }

    private static List<Long> joined(List<Long> list, List<Long> end) {
        List<Long> longer = new ArrayList<>(list);
        longer.addAll(end);
        return List.copyOf(longer);
    }
}
