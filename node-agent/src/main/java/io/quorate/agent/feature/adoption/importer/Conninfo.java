package io.quorate.agent.feature.adoption.importer;

import io.quorate.agent.config.ConnectionString;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The host and port of a libpq connection string, such as {@code host=db1 port=5432} or {@code postgresql://db1:5432}.
 * The rest of the string is never reported, because it may contain a password.
 */
record Conninfo(String host, String port) {
    private static final Pattern URI = Pattern.compile(
            "postgres(?:ql)?://(?:[^/?#]*@)?(\\[[^\\]]*]|[^:/?#]*)(?::([0-9]*))?(?:[/?#].*)?", Pattern.DOTALL);
    private static final String DEFAULT_PORT = "5432";

    /** Parses a connection string. Returns empty if it is malformed or names no host that other nodes could reach. */
    static Optional<Conninfo> parse(String text) {
        Matcher uri = URI.matcher(text.strip());
        if (uri.matches()) {
            return of(uri.group(1).replaceAll("[\\[\\]]", ""), uri.group(2));
        }
        return ConnectionString.parts(text.strip()).flatMap(parts -> {
            String host = parts.getOrDefault("host", "");
            return of(host.isEmpty() ? parts.getOrDefault("hostaddr", "") : host, parts.get("port"));
        });
    }

    private static Optional<Conninfo> of(String host, @Nullable String port) {
        return host.isEmpty() || host.startsWith("/")
                ? Optional.empty()
                : Optional.of(new Conninfo(host, port == null || port.isEmpty() ? DEFAULT_PORT : port));
    }
}
