package io.quorate.chaos.lab;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The topology and configuration of a lab.
 *
 * @param dataNodes the number of hosts with PostgreSQL, at least 1: n1, n2, ...
 * @param hasWitness whether there is one more host, without PostgreSQL
 * @param clients the number of client machines: c1, c2, ...
 * @param usesNames whether hosts address each other by name, through a name server
 * @param settings the settings of every agent, by environment variable ({@code QUORATE_LEASE_DURATION})
 * @param parameters the PostgreSQL parameters of every server
 */
public record Shape(
        int dataNodes,
        boolean hasWitness,
        int clients,
        boolean usesNames,
        Map<String, String> settings,
        Map<String, String> parameters) {
    public static final Shape THREE = new Shape(3, false, 2, false, Map.of(), Map.of());
    public static final Shape WITH_WITNESS = new Shape(2, true, 2, false, Map.of(), Map.of());
    public static final Shape FIVE = new Shape(5, false, 2, false, Map.of(), Map.of());
    /** A shape in which hosts address each other by name. */
    public static final Shape WITH_NAMES = new Shape(3, false, 2, true, Map.of(), Map.of());

    /** A shape with large shared buffers and frequent checkpoints that are spread over most of their interval. */
    public static final Shape WITH_SPREAD_CHECKPOINTS = THREE.withParameter("shared_buffers", "1GB")
            .withParameter("max_wal_size", "2GB")
            .withParameter("checkpoint_timeout", "30s")
            .withParameter("checkpoint_completion_target", "0.9");

    private static final String MAX_CONNECTIONS = "max_connections";
    private static final String DEFAULT_MAX_CONNECTIONS = "100";

    /** Covers the workload's clients, the agent and the connections that PostgreSQL reserves. */
    private static final int CONNECTIONS_IN_USE = 40;

    private static final String EAGER_FAILOVER = "QUORATE_EAGER_FAILOVER";
    private static final String PRELOADED = "LD_PRELOAD";
    /** A shape in which every program gets the time from libfaketime. The loader expands $LIB (ld.so(8)). */
    public static final Shape WITH_FAKE_CLOCKS = THREE.with(PRELOADED, "/usr/$LIB/faketime/libfaketimeMT.so.1")
            .with("FAKETIME_DONT_FAKE_MONOTONIC", "1")
            // With a newer C library, libfaketime's workaround for old ones makes every wait in a JVM return
            // immediately.
            .with("FAKETIME_FORCE_MONOTONIC_FIX", "0")
            .with("FAKETIME_CACHE_DURATION", "1");

    public Shape {
        if (dataNodes < 1 || clients < 1 || (dataNodes + (hasWitness ? 1 : 0)) % 2 == 0) {
            throw new IllegalArgumentException(
                    "invalid lab with " + dataNodes + " data nodes, " + (hasWitness ? "a witness" : "no witness")
                            + " and " + clients + " clients: expected an odd number of hosts and at least 1 client");
        }
        settings = Map.copyOf(settings);
        parameters = Map.copyOf(parameters);
    }

    /** Returns a copy with one more agent setting. */
    public Shape with(String name, String value) {
        Map<String, String> more = new TreeMap<>(settings);
        more.put(name, value);
        return new Shape(dataNodes, hasWitness, clients, usesNames, more, parameters);
    }

    private Shape withParameter(String name, String value) {
        Map<String, String> more = new TreeMap<>(parameters);
        more.put(name, value);
        return new Shape(dataNodes, hasWitness, clients, usesNames, settings, more);
    }

    /** Returns the same shape with a {@code max_connections} that leaves this many connections for a fault. */
    public Shape withSpareConnections(int count) {
        if (count < 1) {
            throw new IllegalArgumentException("invalid number of sessions " + count + ": expected 1 or more");
        }
        return withParameter(MAX_CONNECTIONS, String.valueOf(count + CONNECTIONS_IN_USE));
    }

    /** Returns how many sessions a fault can open on a server without locking the workload out. */
    public int spareConnections() {
        return Integer.parseInt(parameters.getOrDefault(MAX_CONNECTIONS, DEFAULT_MAX_CONNECTIONS)) - CONNECTIONS_IN_USE;
    }

    /** Returns true if this run creates its clusters with eager failover ({@code -Dchaos.eager=true}). */
    public static boolean isEagerRequested() {
        return Boolean.getBoolean("chaos.eager");
    }

    /** Returns a copy with eager failover, unless its durability setting does not allow that. */
    public Shape eager() {
        return "async".equals(settings.get("QUORATE_DURABILITY")) ? this : with(EAGER_FAILOVER, "true");
    }

    /** Returns whether the cluster of this shape uses eager failover in this run. */
    public boolean isEager() {
        return "true".equals((isEagerRequested() ? eager() : this).settings.get(EAGER_FAILOVER));
    }

    /** Returns true if the wall clocks of the hosts can be faked. */
    public boolean hasFakeClocks() {
        return settings.containsKey(PRELOADED);
    }

    public int hosts() {
        return dataNodes + (hasWitness ? 1 : 0);
    }

    List<String> hostNames() {
        return IntStream.rangeClosed(1, hosts())
                .mapToObj(number -> "n" + number)
                .toList();
    }

    List<String> clientNames() {
        return IntStream.rangeClosed(1, clients)
                .mapToObj(number -> "c" + number)
                .toList();
    }

    boolean hasData(String host) {
        return !hasWitness || !host.equals("n" + hosts());
    }
}
