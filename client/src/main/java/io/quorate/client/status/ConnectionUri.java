package io.quorate.client.status;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.Endpoint;
import io.quorate.client.output.JsonText;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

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

    /** The shortest connection timeout that all versions of libpq apply. */
    private static final int FAST_CONNECT_SECONDS = 2;

    /** Makes the kernel close a connection whose host has been silent for 5 s, just before the default lease expires. */
    private static final String LIBPQ_DETECTION = "&connect_timeout=" + FAST_CONNECT_SECONDS
            + "&keepalives_idle=2&keepalives_interval=1&keepalives_count=3&tcp_user_timeout=5000";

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
        return withRole(status) + "&connect_timeout=" + CONNECT_SECONDS;
    }

    /** Returns a URI without options, for the address of a pool or a proxy. */
    public String single(String address) {
        return "postgresql://" + user.map(name -> encoded(name) + "@").orElse("") + address + "/"
                + database.map(ConnectionUri::encoded).orElse("");
    }

    /** Returns the string with the best failure detection that the driver offers, or empty if it accepts only one host. */
    Optional<String> forDriver(Driver driver, ClusterStatus status) {
        return Optional.ofNullable(
                switch (driver) {
                    case LIBPQ -> withRole(status) + LIBPQ_DETECTION;
                    case SQLALCHEMY -> sqlAlchemy("psycopg", status);
                    case SQLALCHEMY_PSYCOPG2 -> sqlAlchemy("psycopg2", status);
                    case JDBC -> jdbc(status, FAST_CONNECT_SECONDS) + "&socketTimeout=10";
                    case NPGSQL -> npgsql(status);
                    // These two drivers send the options that they do not know to the server, which rejects them.
                    case PGX -> withRole(status) + "&connect_timeout=" + FAST_CONNECT_SECONDS;
                    case ASYNCPG -> withRole(status);
                    case SINGLE_HOST -> null;
                });
    }

    private String withRole(ClusterStatus status) {
        return single(String.join(",", hosts(status))) + "?" + role();
    }

    private String role() {
        return "target_session_attrs=" + (isReadOnly ? "prefer-standby" : "read-write");
    }

    /** Puts the database into a parameter too, because only some versions of SQLAlchemy decode the path. */
    private String sqlAlchemy(String dialect, ClusterStatus status) {
        List<Endpoint> servers = hosts(status).stream().map(Endpoint::parse).toList();
        return "postgresql+" + dialect + "://"
                + user.map(name -> encoded(name) + "@").orElse("") + "/?"
                + database.map(name -> "dbname=" + encoded(name) + "&").orElse("")
                + servers.stream().map(server -> encoded(server.host())).collect(Collectors.joining(",", "host=", "&"))
                + servers.stream()
                        .map(server -> String.valueOf(server.port()))
                        .collect(Collectors.joining(",", "port=", "&"))
                + role() + LIBPQ_DETECTION;
    }

    /** Omits the role for a single host, for which Npgsql rejects it. */
    private String npgsql(ClusterStatus status) {
        return "Host=" + String.join(",", hosts(status))
                + user.map(name -> ";Username=" + quoted(name)).orElse("")
                + database.map(name -> ";Database=" + quoted(name)).orElse("")
                + (hosts(status).size() == 1
                        ? ""
                        : ";Target Session Attributes=" + (isReadOnly ? "prefer-standby" : "primary"))
                + ";Timeout=" + CONNECT_SECONDS + ";Tcp Keepalive=true;Tcp Keepalive Time=2;Tcp Keepalive Interval=1";
    }

    private static String quoted(String value) {
        return value.matches("\\w+") ? value : '"' + value.replace("\"", "\"\"") + '"';
    }

    /** Returns a URL for the PostgreSQL JDBC driver. */
    public String jdbc(ClusterStatus status) {
        return jdbc(status, CONNECT_SECONDS);
    }

    private String jdbc(ClusterStatus status, int connectSeconds) {
        List<String> parameters = new ArrayList<>();
        parameters.add("targetServerType=" + (isReadOnly ? "preferSecondary" : "primary"));
        // In a fixed order, all readers would use the first standby. The hosts also share one connectTimeout, so a lost
        // first host would leave a distant primary only 1 ms in every attempt.
        parameters.add("loadBalanceHosts=true");
        user.ifPresent(name -> parameters.add("user=" + encoded(name)));
        parameters.add("connectTimeout=" + connectSeconds);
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
