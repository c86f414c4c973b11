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
 * What a run does, one fault after the other.
 *
 * @param name for people and file names
 * @param shape of the lab that it takes
 * @param seed decides what the plan leaves open: targets, moments, operations
 * @param longestOutage for which a fault may keep clients from writing
 * @param hasSustainedWrites bulk writes run before and during all faults, and no node may be cloned
 */
public record Plan(
        String name, Shape shape, long seed, List<Strike> strikes, Duration longestOutage, boolean hasSustainedWrites) {
    /** For busy machines: what was measured is exported, not asserted. */
    private static final Duration RECOVERY = Duration.ofSeconds(90);

    /** Of one failover, with as much again for a busy machine: an ordinary act may cost no more. */
    private static final Duration FAILOVER = Duration.ofSeconds(15);

    /** Acts of one plan, so that each has a history that a person can read. */
    static final int ACTS = 20;

    /** Until all that follows from a host's loss has happened. */
    private static final Duration LOSS = Duration.ofSeconds(10);

    /** Longest hold of a random fault: twice the default lease and what follows it. */
    private static final int LONGEST_SECONDS = 15;

    public Plan {
        strikes = List.copyOf(strikes);
    }

    /** These faults, each for so long, on three hosts. */
    public static Plan of(long seed, Duration hold, String... faults) {
        List<Strike> strikes = Stream.of(faults)
                .map(fault -> new Strike(Nemeses.named(fault), hold))
                .toList();
        return new Plan(
                String.join(", then ", faults) + ", " + hold.toSeconds() + " s",
                Shape.THREE,
                seed,
                strikes,
                RECOVERY,
                false);
    }

    /** Faults of all kinds, on three hosts. */
    public static Plan random(long seed, int count) {
        SplittableRandom random = new SplittableRandom(seed);
        List<Nemesis> all = Nemeses.suiting(Shape.THREE);
        List<Strike> strikes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Nemesis nemesis = all.get(random.nextInt(all.size()));
            strikes.add(new Strike(nemesis, Duration.ofMillis(500 + random.nextInt(1000 * LONGEST_SECONDS))));
        }
        return new Plan("swarm " + seed, Shape.THREE, seed, strikes, RECOVERY, false);
    }

    /**
     * Days of a DBA, one after the other.
     *
     * @param count of acts
     * @param losesHost after each act a host is lost
     * @param wanted names of acts; those that have none of it are left out
     */
    public static List<Plan> days(long seed, int count, boolean losesHost, Pattern wanted) {
        List<Strike> strikes =
                Day.of(seed, count, act -> wanted.matcher(act.name()).find() && (act.bearsLoss() || !losesHost))
                        .stream()
                        .map(entry -> losesHost
                                ? new Strike(Nemeses.withLostHost(entry.act()), LOSS)
                                : new Strike(Nemeses.of(entry.act()), entry.lasts()))
                        .toList();
        List<Plan> days = new ArrayList<>();
        for (int from = 0; from < strikes.size(); from += ACTS) {
            String name = "the DBA's day " + (days.size() + 1) + (losesHost ? " with lost hosts" : "");
            List<Strike> ofDay = strikes.subList(from, Math.min(from + ACTS, strikes.size()));
            days.add(new Plan(name, Shape.THREE, seed, ofDay, FAILOVER, false));
        }
        return days;
    }

    /** The same on another lab. */
    public Plan on(String shapeName, Shape other) {
        return new Plan(shapeName + ": " + name, other, seed, strikes, longestOutage, hasSustainedWrites);
    }

    /** Returns the same faults under sustained writes, on servers with large shared buffers and spread checkpoints. */
    public Plan underSustainedWrites() {
        return new Plan("sustained writes: " + name, Shape.WITH_SPREAD_CHECKPOINTS, seed, strikes, longestOutage, true);
    }

    /** The name as the name of a directory. */
    public String directory() {
        return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-") + "-" + seed;
    }

    @Override
    public String toString() {
        return name + ", seed " + seed + ": " + strikes;
    }
}
