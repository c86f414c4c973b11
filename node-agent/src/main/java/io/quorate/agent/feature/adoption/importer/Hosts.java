package io.quorate.agent.feature.adoption.importer;

import io.quorate.agent.config.Address;
import java.util.Arrays;
import java.util.List;

/**
 * A {@code host:port} value in Patroni's syntax, which allows several hosts separated by commas.
 *
 * @param names the host names, without brackets
 */
record Hosts(List<String> names, int port) {
    private static final int MAX_DIGITS = 5;

    /**
     * Parses the text, using the default port if it has none.
     *
     * @throws IllegalArgumentException if the port is invalid; the message is shown after the name of the setting
     */
    static Hosts parse(String text, int defaultPort) {
        int colon = text.lastIndexOf(':');
        String port = text.substring(colon + 1).strip();
        String hosts = colon < 0 ? text : text.substring(0, colon);
        if (colon >= 0 && (!port.matches("[0-9]+") || port.length() > MAX_DIGITS)) {
            throw new IllegalArgumentException("invalid value \"" + text + "\": expected " + Address.RULE);
        }
        return new Hosts(
                Arrays.stream(hosts.split(",", -1))
                        .map(host -> host.strip().replaceAll("^\\[|]$", ""))
                        .toList(),
                colon < 0 ? defaultPort : Integer.parseInt(port));
    }

    /**
     * Returns the address of the given host with this port.
     *
     * @throws IllegalArgumentException if the address is invalid; the message is shown after the name of the setting
     */
    Address address(String host) {
        try {
            return Address.parse((host.contains(":") ? "[" + host + "]" : host) + ":" + port);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "invalid value \"" + host + ":" + port + "\": expected " + Address.RULE, e);
        }
    }
}
