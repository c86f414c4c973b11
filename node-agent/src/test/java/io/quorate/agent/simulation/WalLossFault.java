package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.DataDirectory;
import java.util.List;
import java.util.Optional;

/** Stops one server and shortens its flushed WAL. {@link Fault#other} is the seed of the details. */
record WalLossFault(World world, Host host, Fault fault) {
    void inject() {
        if (world.parts().isWalLossHidden()) {
            injectHidden();
        } else {
            injectAtRandom();
        }
    }

    /** Waits until a primary has acknowledged a write that neither its agent nor its slowest standby has seen. */
    private void injectHidden() {
        if (!world.areErrorsOn()) {
            return;
        }
        Host primary =
                world.newest().lease().map(lease -> world.host(lease.holder())).orElse(host);
        SimPostgres server = primary.postgres();
        Wal kept = server.disk.wal.first(shortestWalOfOthers(primary));
        boolean isUnseen = primary.agent()
                .flatMap(SimAgent::flushRecord)
                .filter(record -> kept.end().reaches(record.position()))
                .isPresent();
        if (server.takesWrites()
                && server.admitsClients()
                && isUnseen
                && Math.min(server.visible().length(), server.disk.flushed) > kept.length()) {
            server.kill();
            shorten(primary, kept.length(), false)
                    .forEach(other -> powerOff(world.host(other.node), fault.durationNanos()));
            // A second crash makes the restart in place fail, so that an election follows.
            world.events().after(1_000 * Dice.MS, () -> {
                if (fault.other() % 2 == 0 && server.isRunning()) {
                    server.kill();
                }
            });
        } else {
            world.events().after(10 * Dice.MS, this::injectHidden);
        }
    }

    private void injectAtRandom() {
        SimPostgres server = host.postgres();
        Disk disk = server.disk;
        if (world.walLoss().hasOccurred() || disk.directory != DataDirectory.PRESENT || disk.flushed < 2) {
            return;
        }
        Dice dice = new Dice(fault.other());
        boolean isRestartedAtOnce = fault.when().moment() == Moment.RESERVATION
                && server.simProcess().isRunning();
        if (!isRestartedAtOnce && dice.happens(0.6)) {
            powerOff(host, dice.millis(200, 8_000));
            if (dice.happens(0.5)) {
                disk.flushRecord = Optional.empty();
            }
        } else if (server.isRunning()) {
            server.kill();
        }
        List<SimPostgres> copies = shorten(host, Math.max(1, disk.flushed - lostRecords(dice)), isRestartedAtOnce);
        if (isRestartedAtOnce) {
            server.startByHand();
        }
        if (dice.happens(0.5)) {
            copies.forEach(other -> makeUnreachable(other, dice));
        }
    }

    /** Keeps the given number of records, and returns the other servers that have some of the lost WAL. */
    private List<SimPostgres> shorten(Host target, int records, boolean isDuringPromotion) {
        Disk disk = target.postgres().disk;
        Wal before = disk.flushedWal();
        disk.truncate(records);
        world.trace(target.id() + "'s WAL ends at " + disk.wal + " instead of " + before + "; flush record: "
                + disk.flushRecord.map(record -> record.position().toString()).orElse("none"));
        world.walLoss().occurred(target, before, isDuringPromotion);
        return world.others(target.id()).stream()
                .filter(other -> other.disk.wal.sharedWith(before).length() > records)
                .toList();
    }

    private int shortestWalOfOthers(Host target) {
        return world.others(target.id()).stream()
                .mapToInt(other -> other.disk.flushed)
                .min()
                .orElseThrow();
    }

    /** Draws a short tail, a long one, or the tail that the slowest node has not received. */
    private int lostRecords(Dice dice) {
        int slowest = shortestWalOfOthers(host);
        return dice.oneOf(
                List.of(dice.between(1, 3), dice.between(4, 100), Math.max(1, host.postgres().disk.flushed - slowest)));
    }

    private void makeUnreachable(SimPostgres other, Dice dice) {
        if (dice.happens(0.5) && other.isRunning()) {
            world.trace(other.node + ": postgres hangs");
            other.hang();
            world.events().after(fault.durationNanos(), other::resume);
        } else {
            powerOff(world.host(other.node), fault.durationNanos());
        }
    }

    private void powerOff(Host target, long nanos) {
        world.trace(target.id() + ": host loses power");
        target.powerOff();
        world.events().after(nanos, target::powerOn);
    }
}
