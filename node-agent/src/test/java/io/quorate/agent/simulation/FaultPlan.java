package io.quorate.agent.simulation;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Draws the faults of a simulation run. The kinds, the frequency and the duration of faults are drawn first, which
 * produces both calm and turbulent runs.
 */
final class FaultPlan {
    private static final List<Double> LONGEST_MILLIS = List.of(500.0, 1_500.0, 5_000.0, 20_000.0);

    private static final List<Fault.Kind> PRIMARY_CHANGES = List.of(
            Fault.Kind.POSTGRES_CRASHES,
            Fault.Kind.SWITCHOVER,
            Fault.Kind.IS_CUT_OFF,
            Fault.Kind.AGENT_FREEZES,
            Fault.Kind.HOST_LOSES_POWER,
            Fault.Kind.HOST_IS_SUSPENDED);

    private static final List<Fault.Kind> ALARMS = List.of(
            Fault.Kind.IS_CUT_OFF_UNTIL_DOUBTED,
            Fault.Kind.IS_CUT_OFF_UNTIL_DOUBTED,
            Fault.Kind.SEEMS_LOST,
            Fault.Kind.IS_CUT_OFF);

    private static final List<Fault.Kind> DURING_RESTARTS = List.of(
            Fault.Kind.HOST_LOSES_POWER,
            Fault.Kind.HOST_IS_SUSPENDED,
            Fault.Kind.AGENT_IS_KILLED,
            Fault.Kind.AGENT_FREEZES,
            Fault.Kind.POSTGRES_CRASHES,
            Fault.Kind.IS_CUT_OFF,
            Fault.Kind.STARTED_BY_HAND,
            Fault.Kind.DISK_IS_REVERTED);

    private static final List<Moment> RESTART_STEPS =
            Stream.of(Moment.values()).filter(Moment::isRestartStep).toList();

    private final Dice dice;
    private final boolean isEager;
    private final List<Moment> moments;
    private final int hosts;
    private final List<Fault.Kind> all;

    FaultPlan(Dice dice, int hosts, List<Fault.Kind> all, boolean isEager) {
        this.isEager = isEager;
        this.moments = Stream.of(Moment.values())
                .filter(moment ->
                        !moment.isRestartStep() && !moment.isPolicyStep() && (isEager || moment != Moment.DOUBT))
                .toList();
        this.dice = dice;
        this.hosts = hosts;
        this.all = List.copyOf(all);
    }

    /**
     * Draws the faults for a period.
     *
     * @param nanos the time between the earliest and the latest possible fault
     */
    List<Fault> draw(long from, long nanos) {
        List<Fault> faults = new ArrayList<>();
        List<Fault.Kind> kinds = randomSubset(all);
        kinds.remove(Fault.Kind.LOSES_FLUSHED_WAL);
        double longest = dice.oneOf(LONGEST_MILLIS);
        double atMoments = dice.oneOf(List.of(0.0, 0.3, 0.8));
        int count = kinds.isEmpty() ? 0 : dice.between(0, 16);
        for (int i = 0; i < count; i++) {
            faults.add(new Fault(
                    dice.oneOf(kinds),
                    when(from + dice.millis(0, nanos / (double) Dice.MS), atMoments),
                    dice.millis(50, longest),
                    dice.happens(0.6),
                    dice.between(0, hosts - 1),
                    dice.between(0, hosts - 1)));
        }
        if (all.contains(Fault.Kind.POSTGRES_IS_RESTARTED)) {
            addRestarts(faults, from, nanos);
        } else {
            addPrimaryChanges(faults, from, nanos);
        }
        if (isEager) {
            addAlarms(faults, from, nanos);
        }
        if (all.contains(Fault.Kind.LOSES_FLUSHED_WAL)) {
            addWalLoss(faults, from + dice.millis(2_000, nanos / 2.0 / Dice.MS));
        }
        faults.sort(Comparator.comparingLong(fault -> fault.when().at()));
        return faults;
    }

    private List<Fault.Kind> randomSubset(List<Fault.Kind> from) {
        List<Fault.Kind> kinds = new ArrayList<>(from);
        kinds.removeIf(kind -> dice.happens(kind == Fault.Kind.PAUSE ? 0.85 : 0.5));
        return kinds;
    }

    /**
     * Adds faults that move the primary. Without them the primary would not change in most runs, and bugs in a change
     * of primary would go undetected.
     */
    private void addPrimaryChanges(List<Fault> faults, long from, long nanos) {
        List<Fault.Kind> kinds = randomSubset(PRIMARY_CHANGES);
        int count = kinds.isEmpty() ? 0 : dice.between(0, 6);
        for (int i = 0; i < count; i++) {
            Fault.When when = Fault.When.at(from + nanos * i / count + dice.millis(0, 2_000));
            Fault.Kind kind = dice.oneOf(kinds);
            faults.add(new Fault(
                    kind,
                    when,
                    dice.millis(6_000, 10_000),
                    kind != Fault.Kind.SWITCHOVER,
                    dice.between(0, hosts - 1),
                    0));
        }
    }

    /**
     * Adds restarts of the primary, and faults that wait for one of their steps. These faults also move the primary,
     * and further changes of primary would leave few restarts that can begin.
     */
    private void addRestarts(List<Fault> faults, long from, long nanos) {
        int count = dice.between(3, 8);
        for (int i = 0; i < count; i++) {
            long at = from + nanos * i / count + dice.millis(0, 1_000);
            faults.add(onPrimary(Fault.Kind.POSTGRES_IS_RESTARTED, Fault.When.at(at + 500 * Dice.MS), 0));
            if (dice.happens(0.5)) {
                faults.add(onPrimary(Fault.Kind.STARTED_BY_HAND_IN_A_LOOP, Fault.When.at(at), 3_000 * Dice.MS));
            }
            for (int more = dice.between(0, 2); more > 0; more--) {
                Fault.Kind kind = dice.oneOf(DURING_RESTARTS);
                Moment step = kind == Fault.Kind.DISK_IS_REVERTED ? Moment.SHUTDOWN : dice.oneOf(RESTART_STEPS);
                long duration = dice.happens(0.5) ? dice.millis(50, 2_000) : dice.millis(4_000, 10_000);
                faults.add(onPrimary(kind, new Fault.When(at, step, dice.millis(0, 10)), duration));
            }
        }
    }

    /** Adds the loss of WAL. In half of the runs it is the first fault, so that the cluster is still acknowledging writes. */
    private void addWalLoss(List<Fault> faults, long at) {
        if (dice.happens(0.5)) {
            faults.removeIf(fault -> fault.when().at() < at);
        }
        if (dice.happens(0.7)) {
            // A standby that falls behind lacks writes that another one has acknowledged.
            faults.add(
                    onPrimary(Fault.Kind.STREAMS_SLOWLY, Fault.When.at(at - dice.millis(100, 800)), 2_000 * Dice.MS));
        }
        Moment moment = dice.happens(0.7)
                ? Moment.ANY
                : dice.oneOf(List.of(Moment.GRANT, Moment.RESERVATION, Moment.RELEASE, Moment.ADMISSION));
        if (moment != Moment.ANY) {
            faults.add(onPrimary(dice.oneOf(PRIMARY_CHANGES), Fault.When.at(at), dice.millis(6_000, 10_000)));
        }
        boolean targetsHolder = moment == Moment.RESERVATION || dice.happens(0.65);
        faults.add(new Fault(
                Fault.Kind.LOSES_FLUSHED_WAL,
                new Fault.When(at, moment, 0),
                dice.millis(3_000, 18_000),
                targetsHolder,
                dice.between(0, hosts - 1),
                dice.between(0, 1_000_000)));
    }

    private Fault onPrimary(Fault.Kind kind, Fault.When when, long duration) {
        return new Fault(kind, when, duration, true, dice.between(0, hosts - 1), dice.between(0, hosts - 1));
    }

    /** Adds faults that make the primary unreachable for about as long as is tolerated, several times in one epoch. */
    private void addAlarms(List<Fault> faults, long from, long nanos) {
        for (int i = dice.between(0, 5); i > 0; i--) {
            Fault.When when = Fault.When.at(from + dice.millis(0, nanos / (double) Dice.MS));
            faults.add(
                    new Fault(dice.oneOf(ALARMS), when, dice.millis(500, 3_000), true, dice.between(0, hosts - 1), 0));
        }
    }

    private Fault.When when(long at, double atMoments) {
        if (!dice.happens(atMoments)) {
            return Fault.When.at(at);
        }
        double longest = dice.happens(0.5) ? 50 : 1_000;
        return new Fault.When(at, dice.oneOf(moments), dice.millis(0, longest));
    }
}
