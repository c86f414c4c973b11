package io.quorate.agent.postgres.config;

import io.quorate.common.host.FailureText;
import io.quorate.consensus.transport.HostName;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Selects the value of listen_addresses for one server. PostgreSQL starts as long as it can bind any one address, so an
 * additional address must neither take the place of the node's own address nor hide that it is unavailable.
 */
final class ListenAddresses {
    private static final String ALL = "*";
    private static final List<String> WILDCARDS = List.of("0.0.0.0", "::");
    private static final List<String> LOOPBACKS = List.of("127.0.0.1", "::1");

    private final String ownHost;
    private final int port;
    private final boolean isServerRunning;
    private final List<String> problems;

    /**
     * Creates the selection for one start.
     *
     * @param isServerRunning true if the server itself holds the port, so that conflicts cannot be detected
     * @param problems receives a message for each address that the server should use but cannot
     */
    ListenAddresses(String ownHost, int port, boolean isServerRunning, List<String> problems) {
        this.ownHost = ownHost;
        this.port = port;
        this.isServerRunning = isServerRunning;
        this.problems = problems;
    }

    /** Returns the list for the wanted addresses. An address that this host does not have belongs to another node. */
    List<String> select(List<String> wanted) {
        if (wanted.isEmpty()) {
            return List.of(ownHost);
        }
        List<InetAddress> own = local(resolve(ownHost));
        List<InetAddress> candidates =
                local(wanted.stream().flatMap(name -> resolve(name).stream()).toList());
        List<InetAddress> wildcards = free(candidates.stream()
                .filter(address -> address.isAnyLocalAddress() && !own.contains(address))
                .toList());
        boolean isOwnCovered = !own.isEmpty() && own.stream().allMatch(address -> isCovered(address, wildcards));
        if (!isOwnCovered && own.stream().noneMatch(this::isFree)) {
            // The start must fail, because the other nodes could not reach the server.
            return List.of(ownHost);
        }
        List<InetAddress> taken =
                Stream.concat(own.stream(), wildcards.stream()).toList();
        List<InetAddress> specific = free(candidates.stream()
                .filter(address -> !address.isAnyLocalAddress() && !isCovered(address, taken))
                .toList());
        // Wildcards come first, because they cannot be bound after a specific address.
        List<String> list = new ArrayList<>(wildcards.size() == WILDCARDS.size() ? List.of(ALL) : texts(wildcards));
        if (!isOwnCovered) {
            list.add(ownHost);
        }
        list.addAll(texts(specific));
        return List.copyOf(list);
    }

    /** Resolves a name. The asterisk includes the loopback addresses, which remain if the wildcard is in use. */
    private List<InetAddress> resolve(String name) {
        List<String> names = name.equals(ALL)
                ? Stream.concat(WILDCARDS.stream(), LOOPBACKS.stream()).toList()
                : name.equals(ListenerSettings.LOOPBACK) && !name.equals(ownHost) ? LOOPBACKS : List.of(name);
        List<InetAddress> addresses = new ArrayList<>();
        for (String each : names) {
            List<InetAddress> found = HostName.of(each).resolve();
            addresses.addAll(found);
            if (found.isEmpty()) {
                problems.add("PostgreSQL does not listen on \"" + each + "\": " + FailureText.unresolved(each));
            }
        }
        return addresses;
    }

    private static List<InetAddress> local(List<InetAddress> addresses) {
        Set<InetAddress> found = new LinkedHashSet<>(addresses);
        found.removeIf(address -> !canBind(address, 0));
        return List.copyOf(found);
    }

    private List<InetAddress> free(List<InetAddress> addresses) {
        List<InetAddress> found = new ArrayList<>();
        for (InetAddress address : addresses) {
            if (isFree(address)) {
                found.add(address);
            } else {
                problems.add("PostgreSQL does not listen on " + text(address) + ": another process uses port " + port
                        + " there");
            }
        }
        return found;
    }

    private boolean isFree(InetAddress address) {
        return isServerRunning || canBind(address, port);
    }

    private static boolean isCovered(InetAddress address, List<InetAddress> others) {
        return others.stream()
                .anyMatch(other ->
                        other.equals(address) || (other.isAnyLocalAddress() && isIpv4(other) == isIpv4(address)));
    }

    /** Binds without listening, so that the check cannot accept a client or prevent PostgreSQL from binding. */
    private static boolean canBind(InetAddress address, int port) {
        try (SocketChannel channel =
                SocketChannel.open(isIpv4(address) ? StandardProtocolFamily.INET : StandardProtocolFamily.INET6)) {
            channel.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(new InetSocketAddress(address, port));
            return true;
        } catch (IOException | UnsupportedOperationException unavailable) {
            return false;
        }
    }

    private static boolean isIpv4(InetAddress address) {
        return address instanceof Inet4Address;
    }

    private static List<String> texts(List<InetAddress> addresses) {
        return addresses.stream().map(ListenAddresses::text).toList();
    }

    private static String text(InetAddress address) {
        return address.getHostAddress().replaceFirst("^(0:){7}0?", "::");
    }
}
