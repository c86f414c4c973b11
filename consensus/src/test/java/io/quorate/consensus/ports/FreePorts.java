package io.quorate.consensus.ports;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Finds free TCP ports on the loopback interface. It picks random ports outside the ephemeral range of Linux, because a
 * port that the kernel assigned (port 0) and that was released may at any time become the source port of an outgoing
 * connection. No port is returned twice within a process, and each of up to eight JVMs of a build has its own part of
 * the range, so that tests can run in parallel.
 */
public final class FreePorts {
    private static final int ATTEMPTS = 100;
    private static final int PARTS = 8;
    private static final int PART = 2_750;

    /**
     * The number of this JVM in the build. An invalid value fails the tests, because otherwise all JVMs would share one
     * part of the range, and occasionally a port.
     */
    private static final int FORK = Integer.parseInt(System.getProperty("quorate.fork", "1"));

    /** The lowest port of this JVM. Linux assigns ephemeral ports from 32768 upwards (ip_local_port_range in ip(7)). */
    private static final int LOW = 10_000 + FORK % PARTS * PART;

    private static final int HIGH = LOW + PART;

    private static final Set<Integer> ALLOCATED = new HashSet<>();

    private FreePorts() {}

    /** Returns one free port. */
    public static int next() {
        return baseOf(0);
    }

    /** Returns a base number such that adding each of the given non-negative offsets yields a free port. */
    public static synchronized int baseOf(int... distances) {
        int furthest = Arrays.stream(distances).max().orElseThrow();
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            int base = ThreadLocalRandom.current().nextInt(LOW, HIGH - furthest);
            int[] ports =
                    Arrays.stream(distances).map(distance -> base + distance).toArray();
            if (IntStream.of(ports).allMatch(FreePorts::isFree)) {
                IntStream.of(ports).forEach(ALLOCATED::add);
                return base;
            }
        }
        throw new AssertionError("tried " + ATTEMPTS + " random bases from " + LOW + " to " + (HIGH - furthest)
                + ", but none has free ports at all of the offsets " + Arrays.toString(distances));
    }

    private static boolean isFree(int port) {
        if (ALLOCATED.contains(port)) {
            return false;
        }
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException inUse) {
            return false;
        }
    }
}
