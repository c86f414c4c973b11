package io.quorate.agent.postgres.config;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Groups by purpose the TLS parameters in which a single error prevents the server from starting ({@code be_tls_init}).
 * Each parameter has a fallback value that always works.
 */
enum TlsPart {
    /**
     * The parameters for verifying client certificates. They are overridden together, because a CA file without its
     * revocation list would accept revoked certificates.
     */
    CLIENTS(
            "root certificate|revocation",
            Map.of("ssl_ca_file", "", "ssl_crl_file", "", "ssl_crl_dir", ""),
            "client certificates are not accepted"),
    CERTIFICATE(
            // The command in these messages is ssl_passphrase_command.
            "certificate|private key|command .*failed|(execute|from) command",
            Map.of("ssl_cert_file", "", "ssl_key_file", "", "ssl_passphrase_command", ""),
            "this node's own certificate is presented to clients instead"),
    DH_PARAMETERS("\\bDH\\b", Map.of("ssl_dh_params_file", ""), "PostgreSQL's built-in DH parameters are used instead"),
    CURVES(
            "ECDH|group names",
            Map.of("ssl_ecdh_curve", "prime256v1", "ssl_groups", "X25519:prime256v1"),
            "PostgreSQL's default is used instead"),
    CIPHERS(
            "cipher",
            Map.of("ssl_ciphers", "HIGH:MEDIUM:+3DES:!aNULL", "ssl_tls13_ciphers", ""),
            "PostgreSQL's default is used instead"),
    VERSIONS(
            "protocol.version",
            Map.of("ssl_min_protocol_version", "TLSv1.2", "ssl_max_protocol_version", ""),
            "PostgreSQL's default is used instead"),
    /**
     * Disables TLS entirely. This is the last resort, and the only option for a PostgreSQL built without TLS support.
     */
    ENCRYPTION("SSL is not supported", Map.of("ssl", "off"), "connections are not encrypted");

    /** The parameter that may contain a passphrase, or a command that retrieves one. */
    static final String SECRET = "ssl_passphrase_command";

    /** Matches quoted file names in a message, but not the quoted names of the protocol version parameters. */
    private static final Pattern QUOTED = Pattern.compile("\"(?!ssl_m)[^\"]*\"");

    private static final Pattern PATHS = Pattern.compile("\"[^\"]*/[^\"]*\"");
    private static final Pattern MENTIONS_TLS = Pattern.compile("(?i)ssl|tls");

    private final Pattern errorPattern;

    @SuppressWarnings("ImmutableEnumChecker") // The map is sorted and never modified.
    private final Map<String, String> fallbackValues;

    private final String consequence;

    /**
     * Defines a group of parameters.
     *
     * @param errorPattern a regular expression for PostgreSQL's error messages about these parameters
     */
    TlsPart(String errorPattern, Map<String, String> fallbackValues, String consequence) {
        this.errorPattern = Pattern.compile(errorPattern);
        this.fallbackValues = new TreeMap<>(fallbackValues);
        this.consequence = consequence;
    }

    /** Returns the fallback values by parameter name. The values for {@link #CERTIFICATE} depend on the node. */
    Map<String, String> fallbackValues() {
        return Map.copyOf(fallbackValues);
    }

    /** Returns a clause that describes the effect of overriding these parameters. */
    String consequence() {
        return consequence;
    }

    /** Returns true if a PostgreSQL error message is about TLS. */
    static boolean isTlsError(String serverError) {
        return fromError(serverError).isPresent()
                || MENTIONS_TLS
                        .matcher(PATHS.matcher(serverError).replaceAll(""))
                        .find();
    }

    /** Returns the group that a PostgreSQL error message refers to, or empty if the message is not recognized. */
    static Optional<TlsPart> fromError(String serverError) {
        String text = QUOTED.matcher(serverError).replaceAll("");
        return Stream.of(values())
                .filter(part -> part.errorPattern.matcher(text).find())
                .findFirst();
    }
}
