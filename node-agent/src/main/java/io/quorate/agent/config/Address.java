package io.quorate.agent.config;

import io.quorate.consensus.transport.HostName;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A host and a TCP port, written as {@code host:port}, with an IPv6 address in brackets. The host name is not resolved
 * until {@link #toSocketAddress} is called.
 *
 * @param host a host name or an IP address, without brackets
 * @param port 1 to 65535
 */
public record Address(String host, int port) {
    private static final Pattern TEXT = Pattern.compile("(\\[[0-9a-fA-F:.]+]|[A-Za-z0-9._-]+):([0-9]{1,5})");
    private static final Pattern IPV4_LOOPBACK = Pattern.compile("127(\\.[0-9]{1,3}){3}");
    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");
    private static final int MAX_PORT = 65535;

    /** Describes the addresses that {@link #parse} accepts, for use in error messages. */
    public static final String RULE =
            "host:port with a port from 1 to " + MAX_PORT + ", such as 10.0.0.1:7400 or [::1]:7400";

    public Address {
        if (port < 1 || port > MAX_PORT) {
            throw new IllegalArgumentException(
                    "invalid value \"" + port + "\" for port: expected an integer from 1 to " + MAX_PORT);
        }
    }

    /**
     * Parses an address of the form {@code host:port}.
     *
     * @throws IllegalArgumentException if the text does not match {@link #RULE}
     */
    public static Address parse(String text) {
        Matcher matcher = TEXT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("invalid value \"" + text + "\" for address: expected " + RULE);
        }
        String host = matcher.group(1);
        boolean bracketed = host.startsWith("[");
        Address address = new Address(
                bracketed ? host.substring(1, host.length() - 1) : host, Integer.parseInt(matcher.group(2)));
        if (address.host.contains(":")) {
            var _ = address.literal();
        }
        return address;
    }

    /**
     * Returns the address for a host as an operator writes it, in which an IPv6 address may have brackets or not.
     *
     * @throws IllegalArgumentException if the host or the port is invalid
     */
    public static Address of(String host, int port) {
        boolean isBare = host.contains(":") && !host.startsWith("[");
        return parse((isBare ? "[" + host + "]" : host) + ":" + port);
    }

    Address withPort(int other) {
        return new Address(host, other);
    }

    /**
     * Returns true only if the address is certainly a loopback address. A host name other than localhost is not
     * resolved, and is assumed to be reachable from other machines.
     */
    public boolean isLoopback() {
        if (host.equals("localhost") || IPV4_LOOPBACK.matcher(host).matches()) {
            return true;
        }
        return host.contains(":") && literal().isLoopbackAddress();
    }

    /** Returns true for the wildcard address. A server can listen on that address, but a peer cannot connect to it. */
    public boolean isWildcard() {
        return WILDCARDS.contains(host) || (host.contains(":") && literal().isAnyLocalAddress());
    }

    /** Returns true if two sockets could not listen on this address and the other one at the same time. */
    public boolean collidesWith(Address other) {
        return port == other.port && (host.equals(other.host) || isWildcard() || other.isWildcard());
    }

    /** Resolves the host name. The result is an unresolved address if the host is unknown. */
    public InetSocketAddress toSocketAddress() {
        return HostName.socketAddress(host, port);
    }

    private InetAddress literal() {
        try {
            return InetAddress.getByName("[" + host + "]");
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException("invalid value \"" + this + "\" for address: expected " + RULE, e);
        }
    }

    @Override
    public String toString() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
