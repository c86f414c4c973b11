package io.quorate.client.status;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A host name that HAProxy can follow. Its resolver uses neither /etc/hosts nor search domains, and it disables a server
 * whose name it cannot resolve.
 */
record DnsName(String name, boolean isIpv6) {
    /** Returns the name with its search domain, or empty unless DNS has an address that this host uses for it. */
    static Optional<DnsName> find(String host) {
        List<String> answer = getent("-s", "dns", "ahosts", "--", host);
        if (answer.size() < 3 || !getent("ahosts", "--", host).contains(answer.get(0))) {
            return Optional.empty();
        }
        boolean isIpv6 = answer.get(0).contains(":");
        String canonical = answer.get(2);
        // An alias is kept, because it may point to another host later. Its search domain is probably that of its
        // target.
        return Stream.of(host + canonical.replaceFirst("^[^.]*", ""), host)
                .skip(host.contains(".") ? 1 : 0)
                .filter(name -> name.matches("[\\w.-]+")
                        && getent("-s", "dns", "ahosts", "--", name.replaceFirst("\\.?$", "."))
                                .contains(answer.get(0)))
                .findFirst()
                .map(name -> new DnsName(name, isIpv6));
    }

    /** Returns the words of the output, which begins with an address, a socket type and the canonical name. */
    private static List<String> getent(String... arguments) {
        try {
            Process process = new ProcessBuilder(Stream.concat(Stream.of("getent"), Stream.of(arguments))
                            .toList())
                    .redirectErrorStream(true)
                    .start();
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            return process.onExit().join().exitValue() == 0 ? List.of(output.split("\\s+", -1)) : List.of();
        } catch (IOException notInstalled) {
            // The command warns about each name that could not be confirmed.
            return List.of();
        }
    }
}
