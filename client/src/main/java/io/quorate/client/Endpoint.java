package io.quorate.client;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The address at which an agent's API listens.
 *
 * @param host the host name or IP address, without brackets
 * @param port the TCP port, from 1 to 65535
 */
public record Endpoint(String host, int port) {
    /** Describes the format that {@link #parse} accepts, for error messages. */
    public static final String ALLOWED = "host:port, with a port from 1 to 65535 and any IPv6 address in brackets";

    private static final Pattern TEXT = Pattern.compile(
            "(?:\\[(?<v6>[0-9A-Fa-f:.]+(?:%[A-Za-z0-9._-]+)?)]|(?<name>[A-Za-z0-9._-]+)):(?<port>[0-9]{1,5})");
    private static final int MAX_PORT = 65_535;

    /**
     * Parses one endpoint.
     *
     * @throws IllegalArgumentException if the text is not in the format {@link #ALLOWED}; the message contains the text
     *     and the expected format
     */
    public static Endpoint parse(String text) {
        Matcher matcher = TEXT.matcher(text);
        if (!matcher.matches()) {
            throw refused(text);
        }
        int port = Integer.parseInt(matcher.group("port"));
        if (port < 1 || port > MAX_PORT) {
            throw refused(text);
        }
        String address = matcher.group("v6");
        return new Endpoint(address == null ? matcher.group("name") : address, port);
    }

    /**
     * Parses a comma-separated list of endpoints, preserving their order and removing duplicates.
     *
     * @throws IllegalArgumentException if the list is empty, or an element is not in the format {@link #ALLOWED}
     */
    public static List<Endpoint> parseList(String text) {
        Set<Endpoint> endpoints = new LinkedHashSet<>();
        for (String part : text.split(",", -1)) {
            endpoints.add(parse(part.strip()));
        }
        return new ArrayList<>(endpoints);
    }

    private static IllegalArgumentException refused(String text) {
        return new IllegalArgumentException("invalid value \"" + text + "\" for endpoint: expected " + ALLOWED);
    }

    // equals and hashCode are written by hand, because a record's generated methods are linked at first use, which
    // noticeably slows the startup of clusterctl.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Endpoint endpoint && port == endpoint.port && host.equals(endpoint.host);
    }

    @Override
    public int hashCode() {
        return 31 * host.hashCode() + port;
    }

    @Override
    public String toString() {
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }
}
