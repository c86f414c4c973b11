package io.quorate.chaos.day;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Generates the DBA actions of a simulated day, in an order that a seed determines. Every action occurs once before any
 * is repeated.
 */
public final class Day {
    private static final Duration SHORTEST = Duration.ofSeconds(1);
    private static final Duration LONGEST = Duration.ofSeconds(5);

    private Day() {}

    /**
     * One scheduled action.
     *
     * @param lasts how long the action lasts before it is reverted
     */
    public record Entry(Act act, Duration lasts) {}

    /** Returns all known actions. */
    public static List<Act> acts() {
        return Stream.of(
                        RoleActs.all(),
                        AccessActs.all(),
                        SettingActs.all(),
                        LoadActs.all(),
                        LoadActs.onStandbys(),
                        ManualActs.all(),
                        PlannedActs.all())
                .flatMap(List::stream)
                .toList();
    }

    /**
     * Returns the given number of actions, chosen from those that the filter accepts.
     *
     * @throws IllegalArgumentException if the filter accepts no action
     */
    public static List<Entry> of(long seed, int count, Predicate<Act> wanted) {
        List<Act> acts = acts().stream().filter(wanted).toList();
        if (acts.isEmpty()) {
            throw new IllegalArgumentException("the filter accepts none of the actions " + acts());
        }
        SplittableRandom random = new SplittableRandom(seed);
        List<Entry> day = new ArrayList<>();
        List<Act> left = new ArrayList<>();
        while (day.size() < count) {
            if (left.isEmpty()) {
                left.addAll(acts);
            }
            Act act = left.remove(random.nextInt(left.size()));
            day.add(new Entry(act, Duration.ofMillis(random.nextLong(SHORTEST.toMillis(), LONGEST.toMillis()))));
        }
        return List.copyOf(day);
    }
}
