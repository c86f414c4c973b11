package io.quorate.agent.config;

import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceLogin;
import io.quorate.consensus.model.SourceLogin.ClearText;
import io.quorate.consensus.model.SourceLogin.Verification;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A parsed libpq connection string. No message quotes the string, because it may contain a password. */
public final class ConnectionString {
    private static final Pattern URI =
            Pattern.compile("postgres(?:ql)?://(?:([^:@/?]*)(?::([^@/]*))?@)?([^/?@]*)(?:/[^?@]*)?(?:\\?(.*))?");
    private static final Pattern HOST = Pattern.compile("(\\[.*]|[^:]*):?(.*)");
    private static final int MAX_LENGTH = 8192;
    private static final int MAX_HOSTS = 16;

    /** The only keyword that libpq does not have. */
    private static final String CLEAR_TEXT = "allow_cleartext";

    private static final Set<String> KEYWORDS = new TreeSet<>(Set.of(
            "host",
            "port",
            "user",
            "password",
            "sslmode",
            "sslrootcert",
            "sslcert",
            "sslkey",
            CLEAR_TEXT,
            "dbname",
            "target_session_attrs",
            "connect_timeout",
            "application_name"));

    private final Map<String, String> values;

    private ConnectionString(Map<String, String> values) {
        this.values = values;
    }

    /**
     * Parses keywords and values, or a URI.
     *
     * @throws IllegalArgumentException if the text is neither
     */
    public static ConnectionString parse(String text) {
        if (text.length() > MAX_LENGTH) {
            throw new IllegalArgumentException(
                    "invalid connection string: expected at most " + MAX_LENGTH + " characters");
        }
        String stripped = text.strip();
        return (stripped.matches("(?s)\\w+://.*") ? uriParts(stripped) : parts(stripped))
                .map(ConnectionString::new)
                .orElseThrow(
                        () -> new IllegalArgumentException(
                                "invalid connection string: expected keywords and values such as 'host=db1,db2 port=5432', or a postgresql:// URI"));
    }

    public Optional<String> value(String keyword) {
        return Optional.ofNullable(values.get(keyword)).filter(value -> !value.isEmpty());
    }

    /** Returns the addresses, each as {@code host:port}, or fails with an IllegalArgumentException. */
    public List<String> hosts() {
        String[] hosts = value("host").orElse("").split(",", -1);
        String[] ports = value("port").orElse("").split(",", -1);
        if (hosts.length > MAX_HOSTS
                || (ports.length != 1 && ports.length != hosts.length)
                || !Stream.of(ports).allMatch(port -> port.strip().matches("[0-9]{0,5}"))
                || !Stream.of(hosts).allMatch(host -> host.strip().matches("[\\w.:\\[\\]-]+"))) {
            throw new IllegalArgumentException("invalid host or port in the connection string: expected 1 to "
                    + MAX_HOSTS + " host names or IP addresses, with one port for all or for each");
        }
        return IntStream.range(0, hosts.length)
                .mapToObj(i -> {
                    String port = ports[i % ports.length].strip();
                    return Address.of(hosts[i].strip(), port.isEmpty() ? 5432 : Integer.parseInt(port))
                            .toString();
                })
                .toList();
    }

    /** Returns the source that this string names, or fails with an IllegalArgumentException if an option cannot be honored. */
    public Source toSource(String stanza, String repository) {
        return toSource(stanza, repository, Source.NONE);
    }

    /** Works like {@link #toSource(String, String)}, but keeps the TLS options of the previous source that the string omits. */
    public Source toSource(String stanza, String repository, Source previous) {
        if (!KEYWORDS.containsAll(values.keySet())) {
            throw new IllegalArgumentException(
                    "the connection string has an unsupported keyword: expected only " + String.join(", ", KEYWORDS));
        }
        requireOneOf("sslmode", "prefer|require|verify-ca|verify-full", "prefer, require, verify-ca or verify-full");
        requireOneOf(CLEAR_TEXT, "true|false", "true or false");
        Stream.of("sslrootcert", "sslcert", "sslkey")
                .forEach(keyword -> requireOneOf(keyword, "/\\P{Cc}*", "an absolute path"));
        String mode = value("sslmode").orElse(previous.sslMode());
        Source source = new Source(hosts(), !mode.equals("prefer"), stanza, repository, login(mode, previous));
        var _ = BackupPlan.ofSource(source, Map.of());
        return source;
    }

    /** Returns true if the operator has left it to Quorate whether to require TLS. */
    public boolean leavesTlsOpen() {
        return value("sslmode").isEmpty() && !value(CLEAR_TEXT).equals(Optional.of("true"));
    }

    private SourceLogin login(String mode, Source previous) {
        SourceLogin before = previous.login();
        Verification verification = switch (mode) {
            case "verify-ca" -> Verification.CA;
            case "verify-full" -> Verification.FULL;
            default -> Verification.NONE;
        };
        String certificate = path("sslcert", before.certificate());
        // Other hosts do not inherit the permission to ask for the password.
        boolean isSame = previous.hosts().containsAll(hosts()) && mode.equals(previous.sslMode());
        SourceLogin login = new SourceLogin(
                verification,
                path("sslrootcert", verification == Verification.NONE ? "" : before.rootCertificate()),
                certificate,
                path("sslkey", certificate.isEmpty() ? "" : before.key()),
                value(CLEAR_TEXT)
                        .map(text -> text.equals("true") ? ClearText.ALLOWED : ClearText.REFUSED)
                        .orElse(isSame ? before.clearText() : ClearText.REFUSED));
        if (login.verifies() == login.rootCertificate().isEmpty()) {
            throw new IllegalArgumentException("sslrootcert and sslmode=verify-ca or verify-full require each other");
        }
        if (certificate.isEmpty() != login.key().isEmpty()) {
            throw new IllegalArgumentException("sslcert and sslkey require each other");
        }
        return login;
    }

    private String path(String keyword, String previous) {
        return Path.of(values.getOrDefault(keyword, previous)).normalize().toString();
    }

    /** Fails with an IllegalArgumentException if the string names another user than the one with which the nodes replicate. */
    public ConnectionString requireReplicationRole() {
        requireOneOf(
                "user",
                UpstreamConfig.REPLICATION_ROLE,
                UpstreamConfig.REPLICATION_ROLE
                        + ", because roles are replicated; 'quorate-agent adopt-check --source' shows how to create it");
        return this;
    }

    private void requireOneOf(String keyword, String allowed, String expected) {
        value(keyword).filter(value -> !value.matches(allowed)).ifPresent(value -> {
            // After an empty value, libpq takes the next keyword and its value, which may be the password.
            throw new IllegalArgumentException("invalid value \"" + value.replaceFirst("(?s)=.*", "=...") + "\" for "
                    + keyword + ": expected " + expected);
        });
    }

    /** Parses the value of {@code source.hosts}. */
    static List<String> hostList(String text) {
        return Stream.of(text.split(",", -1))
                .map(host -> Address.parse(host.strip()).toString())
                .toList();
    }

    private static Optional<Map<String, String>> uriParts(String text) {
        Matcher uri = URI.matcher(text);
        if (!uri.matches()
                || Pattern.compile("%(?![0-9a-fA-F]{2})").matcher(text).find()) {
            return Optional.empty();
        }
        List<Matcher> hosts = Stream.of(uri.group(3).split(",", -1))
                .map(HOST::matcher)
                .filter(Matcher::matches)
                .toList();
        Map<String, String> parts = new HashMap<>();
        parts.put("user", Objects.toString(uri.group(1), ""));
        parts.put("password", Objects.toString(uri.group(2), ""));
        parts.put("host", hosts.stream().map(host -> host.group(1)).collect(Collectors.joining(",")));
        parts.put("port", hosts.stream().map(host -> host.group(2)).collect(Collectors.joining(",")));
        Pattern.compile("([^&=]+)=?([^&]*)")
                .matcher(Objects.toString(uri.group(4), ""))
                .results()
                .forEach(pair -> parts.put(pair.group(1), pair.group(2)));
        parts.replaceAll((keyword, value) -> URLDecoder.decode(value.replace("+", "%2B"), StandardCharsets.UTF_8));
        return Optional.of(parts);
    }

    /** Splits a keyword/value connection string, or returns empty if libpq would reject it. */
    public static Optional<Map<String, String>> parts(String text) {
        Map<String, String> parts = new HashMap<>();
        int i = 0;
        while (i < text.length()) {
            int equals = text.indexOf('=', i);
            if (equals < 0) {
                return Optional.empty();
            }
            int start = equals + 1;
            while (start < text.length() && Character.isWhitespace(text.charAt(start))) {
                start++;
            }
            boolean isQuoted = start < text.length() && text.charAt(start) == '\'';
            StringBuilder value = new StringBuilder();
            int end = readValue(text, isQuoted ? start + 1 : start, isQuoted, value);
            if (isQuoted && end >= text.length()) {
                return Optional.empty();
            }
            parts.put(text.substring(i, equals).strip(), value.toString());
            i = isQuoted ? end + 1 : end;
        }
        return Optional.of(parts);
    }

    /**
     * Appends a value to {@code value} and returns the index where it ends, at its closing quote or at whitespace. A
     * backslash escapes the next character.
     */
    private static int readValue(String text, int start, boolean isQuoted, StringBuilder value) {
        int i = start;
        while (i < text.length()) {
            char character = text.charAt(i);
            if (isQuoted ? character == '\'' : Character.isWhitespace(character)) {
                return i;
            }
            if (character == '\\' && i + 1 < text.length()) {
                i++;
            }
            value.append(text.charAt(i));
            i++;
        }
        return i;
    }
}
