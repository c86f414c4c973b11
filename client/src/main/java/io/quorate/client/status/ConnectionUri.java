package io.quorate.client.status;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.output.JsonText;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Builds a connection string that lists all data nodes, from which the driver selects a suitable one. The string stays
 * valid when the primary changes.
 *
 * @param isReadOnly true to prefer a standby; false to require the primary
 */
public record ConnectionUri(Optional<String> database, Optional<String> user, boolean isReadOnly) {
    private static final String UNRESERVED = "-._~";
    /**
     * The connection timeout for each host. A failed host does not respond, and libpq would otherwise wait for the
     * kernel's timeout of about two minutes. The value must still leave a busy server time to accept the connection.
     */
    private static final int CONNECT_SECONDS = 5;

    /** Returns the recorded host:port of each PostgreSQL server. IPv6 addresses are in brackets. */
    public static List<String> hosts(ClusterStatus status) {
        return status.getMembersList().stream()
                .filter(member -> member.getMember().getKind() == MemberKind.MEMBER_KIND_DATA)
                .map(member -> member.getMember().getPostgresAddress())
                .filter(address -> !address.isEmpty())
                .toList();
    }

    /** Returns a URI for psql and other libpq clients (PostgreSQL manual, section 34.1.1.2). */
    public String libpq(ClusterStatus status) {
        return "postgresql://" + user.map(name -> encoded(name) + "@").orElse("") + hostsAndDatabase(status)
                + (isReadOnly ? "?target_session_attrs=prefer-standby" : "?target_session_attrs=read-write")
                + "&connect_timeout=" + CONNECT_SECONDS;
    }

    /** Returns a URL for the PostgreSQL JDBC driver. */
    public String jdbc(ClusterStatus status) {
        List<String> parameters = new ArrayList<>();
        if (isReadOnly) {
            parameters.add("targetServerType=preferSecondary");
            // Without load balancing, every reader would connect to the first standby.
            parameters.add("loadBalanceHosts=true");
        } else {
            parameters.add("targetServerType=primary");
        }
        user.ifPresent(name -> parameters.add("user=" + encoded(name)));
        parameters.add("connectTimeout=" + CONNECT_SECONDS);
        parameters.add("tcpKeepAlive=true");
        return "jdbc:postgresql://" + hostsAndDatabase(status) + "?" + String.join("&", parameters);
    }

    /** Returns the connection string and its hosts as a JSON object. */
    public static String json(ClusterStatus status, String uri) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("uri", uri);
            fields.texts("hosts", hosts(status));
        }));
    }

    private String hostsAndDatabase(ClusterStatus status) {
        return String.join(",", hosts(status)) + "/"
                + database.map(ConnectionUri::encoded).orElse("");
    }

    /** Percent-encodes the text. Both drivers decode percent escapes, but they interpret a plus sign differently. */
    private static String encoded(String text) {
        StringBuilder encoded = new StringBuilder();
        for (byte each : text.getBytes(UTF_8)) {
            char character = (char) (each & 0xFF);
            boolean isPlain =
                    character < 0x80 && (Character.isLetterOrDigit(character) || UNRESERVED.indexOf(character) >= 0);
            encoded.append(isPlain ? String.valueOf(character) : String.format(Locale.ROOT, "%%%02X", (int) character));
        }
        return encoded.toString();
    }
}
