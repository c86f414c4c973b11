package io.quorate.chaos.scenario;

import io.quorate.chaos.day.Day;
import io.quorate.chaos.lab.Shape;
import io.quorate.chaos.nemesis.Nemeses;
import io.quorate.chaos.nemesis.Nemesis;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The sequence of faults that a run injects.
 *
 * @param name the name for reports and file names
 * @param shape the lab configuration that the plan needs
 * @param seed the random seed for everything that the plan leaves open: targets, timing and operations
 * @param longestOutage the longest time that a fault may prevent clients from writing
 * @param hasSustainedWrites true if bulk writes run before and during all faults, and no node may be cloned
 */
public record Plan(
        String name,
        Shape shape,
        long seed,
        List<PlannedFault> strikes,
        Duration longestOutage,
        boolean hasSustainedWrites) {
    /** The outage limit, which allows for busy machines. The measured values are exported, not asserted. */
    private static final Duration RECOVERY = Duration.ofSeconds(90);

    /** The time of one failover, doubled for a busy machine. An ordinary DBA action must not cause a longer outage. */
    private static final Duration FAILOVER = Duration.ofSeconds(15);

    /** The number of DBA actions in one plan, which keeps each history short enough to read. */
    static final int ACTS = 20;

    /** The time after which all consequences of losing a host have occurred. */
    private static final Duration LOSS = Duration.ofSeconds(10);

    /** The longest duration of a random fault: twice the default lease, plus the time for the failover that follows. */
    private static final int LONGEST_SECONDS = 15;

    public Plan {
        strikes = List.copyOf(strikes);
    }

    /** Returns a plan that injects the given faults in turn on three hosts, each for the given time. */
    public static Plan of(long seed, Duration hold, String... faults) {
        List<PlannedFault> strikes = Stream.of(faults)
                .map(fault -> new PlannedFault(Nemeses.named(fault), hold))
                .toList();
        return new Plan(
                String.join(", then ", faults) + ", " + hold.toSeconds() + " s",
                Shape.THREE,
                seed,
                strikes,
                RECOVERY,
                false);
    }

    /** Returns a plan with random faults of all kinds, on three hosts. */
    public static Plan random(long seed, int count) {
        SplittableRandom random = new SplittableRandom(seed);
        List<Nemesis> all = Nemeses.applicableTo(Shape.THREE);
        List<PlannedFault> strikes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Nemesis nemesis = all.get(random.nextInt(all.size()));
            strikes.add(new PlannedFault(nemesis, Duration.ofMillis(500 + random.nextInt(1000 * LONGEST_SECONDS))));
        }
        return new Plan("swarm " + seed, Shape.THREE, seed, strikes, RECOVERY, false);
    }

    /**
     * Returns the plans for consecutive simulated DBA days.
     *
     * @param count the total number of actions
     * @param losesHost true to lose a host after each action
     * @param wanted selects actions by name; an action whose name contains no match is left out
     */
    public static List<Plan> days(long seed, int count, boolean losesHost, Pattern wanted) {
        List<PlannedFault> strikes = Day.of(
                        seed, count, act -> wanted.matcher(act.name()).find() && (act.allowsFailover() || !losesHost))
                .stream()
                .map(entry -> losesHost
                        ? new PlannedFault(Nemeses.withLostHost(entry.act()), LOSS)
                        : new PlannedFault(Nemeses.of(entry.act()), entry.lasts()))
                .toList();
        List<Plan> days = new ArrayList<>();
        for (int from = 0; from < strikes.size(); from += ACTS) {
            String name = "the DBA's day " + (days.size() + 1) + (losesHost ? " with lost hosts" : "");
            List<PlannedFault> ofDay = strikes.subList(from, Math.min(from + ACTS, strikes.size()));
            days.add(new Plan(name, Shape.THREE, seed, ofDay, FAILOVER, false));
        }
        return days;
    }

    /** Returns the same plan for another lab configuration. */
    public Plan on(String shapeName, Shape other) {
        return new Plan(shapeName + ": " + name, other, seed, strikes, longestOutage, hasSustainedWrites);
    }

    /** Returns the same faults under sustained writes, on servers with large shared buffers and spread checkpoints. */
    public Plan underSustainedWrites() {
        return new Plan("sustained writes: " + name, Shape.WITH_SPREAD_CHECKPOINTS, seed, strikes, longestOutage, true);
    }

    /** Returns the plan's name and seed in a form that is usable as a directory name. */
    public String directory() {
        return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-") + "-" + seed;
    }

    @Override
    public String toString() {
        return name + ", seed " + seed + ": " + strikes;
    }
}
