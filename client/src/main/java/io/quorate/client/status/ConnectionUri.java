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
 * What applications connect with: all data nodes, of which the driver takes the one that fits. It stays the same when the primary changes.
 *
 * @param isReadOnly prefer a standby; else only the primary will do
 */
public record ConnectionUri(Optional<String> database, Optional<String> user, boolean isReadOnly) {
    private static final String UNRESERVED = "-._~";
    /**
     * For each host in turn. A lost one answers nothing, and libpq would wait for it as long as the kernel does, some two minutes; a busy
     * one has to have the time to let somebody in.
     */
    private static final int CONNECT_SECONDS = 5;

    /** host:port of each PostgreSQL, as the cluster has recorded it: an IPv6 address stands in brackets. */
    public static List<String> hosts(ClusterStatus status) {
        return status.getMembersList().stream()
                .filter(member -> member.getMember().getKind() == MemberKind.MEMBER_KIND_DATA)
                .map(member -> member.getMember().getPostgresAddress())
                .filter(address -> !address.isEmpty())
                .toList();
    }

    /** For psql and everything else that is built on libpq (manual, section 34.1.1.2). */
    public String libpq(ClusterStatus status) {
        return "postgresql://" + user.map(name -> encoded(name) + "@").orElse("") + place(status)
                + (isReadOnly ? "?target_session_attrs=prefer-standby" : "?target_session_attrs=read-write")
                + "&connect_timeout=" + CONNECT_SECONDS;
    }

    /** For PostgreSQL's JDBC driver. */
    public String jdbc(ClusterStatus status) {
        List<String> parameters = new ArrayList<>();
        if (isReadOnly) {
            parameters.add("targetServerType=preferSecondary");
            // Else every reader would end on the first standby.
            parameters.add("loadBalanceHosts=true");
        } else {
            parameters.add("targetServerType=primary");
        }
        user.ifPresent(name -> parameters.add("user=" + encoded(name)));
        parameters.add("connectTimeout=" + CONNECT_SECONDS);
        parameters.add("tcpKeepAlive=true");
        return "jdbc:postgresql://" + place(status) + "?" + String.join("&", parameters);
    }

    /** One JSON object. */
    public static String json(ClusterStatus status, String uri) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("uri", uri);
            fields.texts("hosts", hosts(status));
        }));
    }

    private String place(ClusterStatus status) {
        return String.join(",", hosts(status)) + "/"
                + database.map(ConnectionUri::encoded).orElse("");
    }

    /** Both drivers decode percent signs, and read a plus sign differently. */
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
