package io.quorate.deploy.harness;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * Gives each node its own network on this machine. There is one namespace (ip-netns(8)) for each node, one for the
 * switch between them, and a link from the switch to this machine for clients. Links can be disconnected, in which case
 * packets are dropped silently and no connection is reset. All names are unique, so leftovers of a killed run do not
 * interfere. Requires root.
 */
public final class NodeNetwork implements AutoCloseable {
    private static final Duration COMMAND = Duration.ofSeconds(20);
    /** This range is reserved for network benchmarks (RFC 2544), so it does not conflict with real addresses. */
    private static final String RANGE = "198.19.";

    private static final int SUBNETS = 256;
    private static final int OWN_HOST = 100;
    /** Network interfaces have names of at most 15 characters. */
    private static final int ID_LENGTH = 8;

    private static final String SWITCH = "switch";
    private static final String BRIDGE = "bridge";
    private static final String ATTACHED_TO = "master";
    private static final String DETACHED = "nomaster";
    private static final String UNUSED_MAC = "02:00:00:00:00:01";
    private static final String UPLINK = "uplink";

    private final String id;
    private final String subnet;
    private final List<String> nodes;

    private final boolean isIpv6;
    private final Map<String, Integer> renumbered = new ConcurrentHashMap<>();

    private final Map<String, String> sites = new TreeMap<>();
    private Optional<SlowFlushes> flushes = Optional.empty();

    private NodeNetwork(List<String> nodes, boolean isIpv6) {
        this.isIpv6 = isIpv6;
        this.nodes = nodes;
        this.id = newId();
        // The IPv6 subnet is in the range for benchmarks too (RFC 5180).
        this.subnet = isIpv6 ? "2001:2:0:f" + id.substring(1, 4) + "::" : unusedSubnet();
    }

    /** Returns the reason why network namespaces cannot be used here, or empty if they can. */
    public static Optional<String> obstacle() {
        if (!ServerAccount.isRoot()) {
            return Optional.of("creating network namespaces requires root");
        }
        String name = newId();
        ProgramRun probe = run(List.of(
                "sh", "-c", "ip netns add " + name + " && ip netns exec " + name + " true; ip netns del " + name));
        return probe.exitCode() == 0
                ? Optional.empty()
                : Optional.of("could not create a network namespace: " + probe.output());
    }

    public static NodeNetwork of(List<String> nodes) {
        return of(nodes, false);
    }

    /** Creates a network in which the nodes have only IPv6 addresses or only IPv4 addresses, apart from loopback. */
    static NodeNetwork of(List<String> nodes, boolean isIpv6) {
        NodeNetwork network = new NodeNetwork(List.copyOf(nodes), isIpv6);
        try {
            network.make();
            return network;
        } catch (RuntimeException | Error e) {
            network.close();
            throw e;
        }
    }

    public String address(String node) {
        return subnet + number(node);
    }

    private int number(String node) {
        return renumbered.getOrDefault(node, nodes.indexOf(node) + 1);
    }

    /** Replaces the node's address with one that no node has had. */
    void renumber(String node) {
        ip("-n", namespace(node), "addr", "flush", "dev", "eth0", "scope", "global");
        renumbered.put(node, number(node) + nodes.size());
        addAddress(address(node), "eth0", "-n", namespace(node));
    }

    private void addAddress(String address, String device, String... options) {
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.addAll(List.of("addr", "add", address + (isIpv6 ? "/64" : "/24"), "dev", device));
        if (isIpv6) {
            arguments.add("nodad");
        }
        ip(arguments.toArray(String[]::new));
    }

    /** Wraps a command so that it runs as root on the given node's host. */
    public List<String> on(String node, List<String> command) {
        List<String> whole = new ArrayList<>(List.of("ip", "netns", "exec", namespace(node)));
        flushes.ifPresent(library -> whole.addAll(library.commandPrefix(address(node))));
        whole.addAll(command);
        return whole;
    }

    /** Preloads the library into all programs that start from now on, which {@link #delayFlushes} requires. */
    public NodeNetwork preload(SlowFlushes library) {
        flushes = Optional.of(library);
        return this;
    }

    public void delayFlushes(String node, Duration delay) throws IOException {
        flushes.orElseThrow().delay(address(node), delay);
    }

    /** Partitions a node from all other hosts. The node's own processes can still reach each other. */
    public void partition(String node) {
        ip("-n", namespace(SWITCH), "link", "set", node, DETACHED);
    }

    /** Partitions two nodes from each other. All other hosts can still reach both. */
    public void partitionBetween(String one, String other) {
        isolate(one, "on");
        isolate(other, "on");
    }

    /** Takes the node's link down, as the loss of its host does. Nothing that it sends afterwards closes a connection. */
    public void unplug(String node) {
        ip("-n", namespace(SWITCH), "link", "set", node, "down");
    }

    /** Partitions a node from the other nodes, but not from this machine, by giving them wrong hardware addresses. */
    public void partitionFromNodes(String node) {
        partitionFromNodesOutside(List.of(node), node);
    }

    /** Partitions a group from the other nodes. Its members still reach each other and this machine. */
    public void partitionGroup(List<String> group) {
        group.forEach(node -> partitionFromNodesOutside(group, node));
    }

    private void partitionFromNodesOutside(List<String> group, String node) {
        for (String other : nodes) {
            if (!group.contains(other)) {
                ip("-n", namespace(node), "neigh", "replace", address(other), "lladdr", UNUSED_MAC, "dev", "eth0");
                ip("-n", namespace(other), "neigh", "replace", address(node), "lladdr", UNUSED_MAC, "dev", "eth0");
            }
        }
    }

    /** Makes the node's connections to a port of other hosts fail, or lets them succeed again. */
    public void blockPort(String node, int port, boolean isBlocked) {
        ip(
                "-n",
                namespace(node),
                "rule",
                isBlocked ? "add" : "del",
                "ipproto",
                "tcp",
                "dport",
                String.valueOf(port),
                "unreachable");
    }

    /** Runs iptables on the node's host. The arguments are separated by spaces. */
    public void iptables(String node, String arguments) {
        run(on(node, List.of(("iptables -w " + arguments).split(" ", -1)))).checkedOutput();
    }

    /** Returns an address of the subnet that no host has. */
    public String spareAddress() {
        return subnet + (OWN_HOST + 1);
    }

    /**
     * Moves the nodes of each site to a bridge of their own, behind a link with a delay. It uses VDE, because not every kernel
     * has netem. {@link #partitionBetween} then accepts the names of sites.
     *
     * @param roundTrip the mean round trip between two sites in milliseconds, which crosses four such links
     * @param jitter the largest deviation from that mean
     */
    void divide(Map<String, String> siteByNode, int roundTrip, int jitter, Path folder) {
        sites.putAll(siteByNode);
        String script = """
        cd "$3" && exec </dev/null >"$1.log" 2>&1
        ip link add "$1-lan" up type bridge
        ip tuntap add "$1-wan" mode tap && ip link set "$1-wan" %1$s "$1-lan" up
        ip tuntap add "$1" mode tap && ip link set "$1" %1$s bridge up
        vde_switch --daemon --hub --tap "$1-wan" --sock "$3/$1.vde"
        setsid -f sh -c 'sleep infinity | wirefilter -v "$0.vde:tap://$1" -d "$2"' "$3/$1" "$1" "$2"
        """.formatted(ATTACHED_TO);
        for (String site : new TreeSet<>(sites.values())) {
            run(on(
                            SWITCH,
                            List.of(
                                    "sh",
                                    "-ec",
                                    script,
                                    "sh",
                                    site,
                                    roundTrip / 4 + "+" + jitter / 4,
                                    folder.toString())))
                    .checkedOutput();
        }
        heal();
    }

    /** Returns how many bytes the site has received from outside. */
    public long bytesInto(String site) {
        return Long.parseLong(run(on(SWITCH, List.of("cat", "/sys/class/net/" + site + "/statistics/tx_bytes")))
                .checkedOutput()
                .strip());
    }

    /** Heals all partitions. It is safe to call this method if there are none. */
    public void heal() {
        new TreeSet<>(sites.values()).forEach(site -> isolate(site, "off"));
        for (String node : nodes) {
            ip(
                    "-n",
                    namespace(SWITCH),
                    "link",
                    "set",
                    node,
                    ATTACHED_TO,
                    sites.containsKey(node) ? sites.get(node) + "-lan" : BRIDGE,
                    "up");
            ip("-n", namespace(node), "neigh", "flush", "dev", "eth0", "nud", "permanent");
            isolate(node, "off");
        }
    }

    /** Sets the isolation of a bridge port. Isolated ports can reach only ports that are not isolated (ip-link(8)). */
    private void isolate(String node, String isIsolated) {
        ip("-n", namespace(SWITCH), "link", "set", node, "type", "bridge_slave", "isolated", isIsolated);
    }

    private void make() {
        // The switch has its own namespace, because this machine's packet filter may also apply to its bridges.
        ip("netns", "add", namespace(SWITCH));
        ip("-n", namespace(SWITCH), "link", "add", BRIDGE, "type", "bridge");
        ip("-n", namespace(SWITCH), "link", "set", BRIDGE, "up");
        ip("link", "add", id, "type", "veth", "peer", "name", UPLINK, "netns", namespace(SWITCH));
        ip("-n", namespace(SWITCH), "link", "set", UPLINK, ATTACHED_TO, BRIDGE, "up");
        addAddress(subnet + OWN_HOST, id);
        ip("link", "set", id, "up");
        nodes.forEach(this::makeNode);
    }

    private void makeNode(String node) {
        String own = namespace(node);
        ip("netns", "add", own);
        ip("-n", namespace(SWITCH), "link", "add", node, "type", "veth", "peer", "name", "eth0", "netns", own);
        ip("-n", namespace(SWITCH), "link", "set", node, ATTACHED_TO, BRIDGE, "up");
        ip("-n", own, "link", "set", "lo", "up");
        addAddress(address(node), "eth0", "-n", own);
        ip("-n", own, "link", "set", "eth0", "up");
    }

    /** Kills all processes in the network and removes it. */
    @Override
    public void close() {
        for (String node : nodes) {
            kill(node);
            tryIp("netns", "del", namespace(node));
        }
        pids(SWITCH).forEach(pid -> NodeProcesses.signal("KILL", pid));
        tryIp("link", "del", id);
        tryIp("netns", "del", namespace(SWITCH));
        String left =
                tryIp("netns", "list").stdout() + tryIp("-o", "link", "show").stdout();
        if (left.contains(id)) {
            throw new AssertionError("could not remove all parts of network " + id + ": " + left);
        }
    }

    /** Suspends all processes of the host, including those that are started meanwhile. */
    public void freeze(String node) {
        Set<Long> suspended = new HashSet<>();
        for (List<Long> pids = pids(node); suspended.addAll(pids); pids = pids(node)) {
            signal("STOP", pids);
        }
    }

    public void thaw(String node) {
        signal("CONT", pids(node));
    }

    /** Kills all processes of the host. They are suspended first, so that none reacts to the exit of another. */
    public void kill(String node) {
        freeze(node);
        Awaitility.await("no process is left on " + node).atMost(COMMAND).until(() -> {
            List<Long> pids = pids(node);
            signal("KILL", pids);
            return pids.isEmpty();
        });
    }

    /** Ignores the exit code, because a process may have exited since it was listed. */
    private static void signal(String signal, List<Long> pids) {
        run(List.of(
                "sh",
                "-c",
                "kill -s " + signal + pids.stream().map(pid -> " " + pid).collect(Collectors.joining())));
    }

    /** Returns the PIDs of all processes on the node's host, or an empty list if the host does not exist. */
    public List<Long> pids(String node) {
        return tryIp("netns", "pids", namespace(node))
                .stdout()
                .lines()
                .map(line -> Long.parseLong(line.strip()))
                .toList();
    }

    private String namespace(String node) {
        return id + "-" + node;
    }

    private static String newId() {
        return "q" + UUID.randomUUID().toString().substring(0, ID_LENGTH - 1);
    }

    private static String unusedSubnet() {
        int first = (int) (System.nanoTime() % SUBNETS + SUBNETS) % SUBNETS;
        return IntStream.range(0, SUBNETS)
                .mapToObj(count -> RANGE + (first + count) % SUBNETS + ".")
                .filter(NodeNetwork::isUnused)
                .findFirst()
                .orElseThrow(() -> new AssertionError("every network in " + RANGE + "0.0/16 has a route here"));
    }

    private static boolean isUnused(String subnet) {
        ProgramRun routes = ip("-o", "route", "show", "table", "all", "to", "match", subnet + OWN_HOST);
        return routes.stdout().lines().allMatch(route -> route.startsWith("default"));
    }

    private static ProgramRun ip(String... arguments) {
        ProgramRun run = tryIp(arguments);
        if (run.exitCode() != 0) {
            throw new AssertionError("ip " + String.join(" ", arguments) + ": " + run.output());
        }
        return run;
    }

    private static ProgramRun tryIp(String... arguments) {
        List<String> command = new ArrayList<>(List.of("ip"));
        command.addAll(Arrays.asList(arguments));
        return run(command);
    }

    private static ProgramRun run(List<String> command) {
        return ProgramRun.of(Map.of(), COMMAND, command);
    }
}
