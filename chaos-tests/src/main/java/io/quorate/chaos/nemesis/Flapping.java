package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.PacketFilter;
import io.quorate.chaos.lab.PacketFilter.Direction;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Repeatedly partitions and reconnects a host, for up to two seconds each. */
record Flapping(Target target) implements Nemesis {
    private static final int MIN_MILLIS = 200;
    private static final int MAX_MILLIS = 2000;

    @Override
    public String name() {
        return target.possessive() + " network flaps";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        Host host = scene.target(target);
        List<String> addresses = scene.peerAddresses(host);
        Flaps flaps = new Flaps(host, addresses, scene.random().split());
        flaps.thread.start();
        return new Injection(
                List.of(host.name()),
                () -> {
                    long packets = flaps.packets.get();
                    return Evidence.when(
                            packets > 0,
                            packets + " packets were dropped in " + flaps.partitions.get() + " partitions");
                },
                flaps::end);
    }

    /** Toggles the partition on a separate thread until {@link #end} is called. */
    private static final class Flaps {
        private final Host host;
        private final List<String> addresses;
        private final SplittableRandom random;
        private final CountDownLatch ending = new CountDownLatch(1);
        private final AtomicLong packets = new AtomicLong();
        private final AtomicLong partitions = new AtomicLong();
        private final Thread thread = new Thread(this::run, "flaps");

        private Flaps(Host host, List<String> addresses, SplittableRandom random) {
            this.host = host;
            this.addresses = addresses;
            this.random = random;
        }

        private void run() {
            try {
                do {
                    new PacketFilter(host)
                            .drop(EnumSet.allOf(Direction.class), addresses)
                            .apply();
                    boolean isEnding = pause();
                    packets.addAndGet(PacketFilter.matchedPackets(host));
                    partitions.incrementAndGet();
                    PacketFilter.clear(host);
                    if (isEnding) {
                        return;
                    }
                } while (!pause());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        /** Waits for a random time, and returns true if the fault should stop. */
        private boolean pause() throws InterruptedException {
            return ending.await(MIN_MILLIS + random.nextInt(MAX_MILLIS - MIN_MILLIS), TimeUnit.MILLISECONDS);
        }

        private void end() {
            ending.countDown();
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            PacketFilter.clear(host);
        }
    }
}
