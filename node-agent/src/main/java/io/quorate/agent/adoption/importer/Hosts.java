package io.quorate.agent.adoption.importer;

import io.quorate.agent.config.Address;
import java.util.Arrays;
import java.util.List;

/**
 * {@code host:port}, or several hosts with commas, as Patroni reads them.
 *
 * @param names without brackets
 */
record Hosts(List<String> names, int port) {
    private static final int MOST_DIGITS = 5;

    /** @throws IllegalArgumentException with a sentence that begins with "is" */
    static Hosts parse(String text, int usualPort) {
        int colon = text.lastIndexOf(':');
        String port = text.substring(colon + 1).strip();
        String hosts = colon < 0 ? text : text.substring(0, colon);
        if (colon >= 0 && (!port.matches("[0-9]+") || port.length() > MOST_DIGITS)) {
            throw new IllegalArgumentException("is '" + text + "': allowed is " + Address.RULE);
        }
        return new Hosts(
                Arrays.stream(hosts.split(",", -1))
                        .map(host -> host.strip().replaceAll("^\\[|]$", ""))
                        .toList(),
                colon < 0 ? usualPort : Integer.parseInt(port));
    }

    /** @throws IllegalArgumentException with a sentence that begins with "is" */
    Address address(String host) {
        try {
            return Address.parse((host.contains(":") ? "[" + host + "]" : host) + ":" + port);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("is '" + host + ":" + port + "': allowed is " + Address.RULE, e);
        }
    }
}
