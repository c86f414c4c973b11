package io.quorate.agent.postgres.config;

import io.quorate.agent.core.server.LocalClients;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The addresses and sockets that a server should offer in addition to its node's own address and its private socket.
 * They come from the cluster-wide parameters, and otherwise from {@code postgres.local_clients}. A node's own files are
 * not read, because earlier versions ignored these parameters there, and an upgrade must not open a socket.
 *
 * @param addresses the value of listen_addresses
 * @param directories the value of unix_socket_directories, or empty for the default of the PostgreSQL programs
 */
public record ListenerSettings(String addresses, Optional<String> directories, String group, String permissions) {
    public static final String ADDRESSES = "listen_addresses";
    public static final String DIRECTORIES = "unix_socket_directories";
    public static final String GROUP = "unix_socket_group";
    static final String PERMISSIONS = "unix_socket_permissions";
    public static final String LOOPBACK = "localhost";

    static final Set<String> NAMES = Set.of(ADDRESSES, DIRECTORIES, GROUP, PERMISSIONS);

    /** Matches one element of a list and the comma after it, as SplitDirectoriesString in PostgreSQL does. */
    private static final Pattern ELEMENT =
            Pattern.compile("\\G\\s*+(?:\"((?:[^\"]++|\"\")*+)\"\\s*+|([^\",][^,]*+))(?:,(?!\\s*+$)|$)");

    /** Returns true for the parameters that take effect only as cluster-wide parameters. */
    public static boolean isParameter(String name) {
        return NAMES.contains(name);
    }

    public static ListenerSettings of(Map<String, String> clusterWide, LocalClients defaults) {
        return new ListenerSettings(
                clusterWide.getOrDefault(ADDRESSES, defaults.isEnabled() ? LOOPBACK : ""),
                Optional.ofNullable(clusterWide.get(DIRECTORIES))
                        .or(() -> defaults.isEnabled() ? Optional.empty() : Optional.of("")),
                clusterWide.getOrDefault(GROUP, ""),
                clusterWide.getOrDefault(PERMISSIONS, "0777"));
    }

    /** Reads the settings from the text of the file with the cluster-wide parameters. */
    static ListenerSettings in(String settingsText, LocalClients defaults) {
        Map<String, String> values = new HashMap<>();
        for (String line : ConfigText.lines(RawText.of(settingsText))) {
            ConfigText.nameIn(line).ifPresent(name -> values.put(name, RawText.readable(ConfigText.valueIn(line))));
        }
        return of(values, defaults);
    }

    /** Returns true if other operating system users are meant to have a socket, so that {@code local} rules apply. */
    public boolean hasPublicSocket() {
        return directories.filter(String::isBlank).isEmpty();
    }

    /** Splits a comma-separated list, whose elements may be in double quotes. Returns empty for invalid syntax. */
    public static Optional<List<String>> split(String list) {
        List<String> elements = new ArrayList<>();
        Matcher matcher = ELEMENT.matcher(list);
        int end = 0;
        while (matcher.find()) {
            String quoted = matcher.group(1);
            elements.add(quoted == null ? matcher.group(2).strip() : quoted.replace("\"\"", "\""));
            end = matcher.end();
        }
        return list.isBlank() || (end == list.length() && !elements.contains(""))
                ? Optional.of(elements)
                : Optional.empty();
    }

    static String join(List<String> elements) {
        return elements.stream()
                .map(each -> each.matches("[^\\s\",]+") ? each : '"' + each.replace("\"", "\"\"") + '"')
                .collect(Collectors.joining(","));
    }

    /** Returns the reason why a cluster-wide value is invalid. PostgreSQL checks these values only when it starts. */
    static Optional<String> refusal(String name, String value) {
        String invalid = "invalid value \"" + value + "\" for " + name + ": expected ";
        if (name.equals(PERMISSIONS) && !value.strip().matches("0[0-7]{0,4}|[1-9][0-9]{0,2}|0[xX]\\p{XDigit}{1,3}")) {
            return Optional.of(invalid + "a file mode, such as 0770");
        }
        return (name.equals(ADDRESSES) || name.equals(DIRECTORIES))
                        && split(value).isEmpty()
                ? Optional.of(invalid + "a comma-separated list")
                : Optional.empty();
    }
}
