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
    private static final Pattern OF_TLS = Pattern.compile("(?i)ssl|tls");

    private final Pattern words;

    @SuppressWarnings("ImmutableEnumChecker") // The map is sorted and never modified.
    private final Map<String, String> safe;

    private final String consequence;

    /**
     * Defines a group of parameters.
     *
     * @param words a regular expression for PostgreSQL's error messages about these parameters
     */
    TlsPart(String words, Map<String, String> safe, String consequence) {
        this.words = Pattern.compile(words);
        this.safe = new TreeMap<>(safe);
        this.consequence = consequence;
    }

    /** Returns the fallback values by parameter name. The values for {@link #CERTIFICATE} depend on the node. */
    Map<String, String> safe() {
        return Map.copyOf(safe);
    }

    /** Returns a clause that describes the effect of overriding these parameters. */
    String consequence() {
        return consequence;
    }

    /** Returns true if a PostgreSQL error message is about TLS. */
    static boolean isOfTls(String complaint) {
        return blamedIn(complaint).isPresent()
                || OF_TLS.matcher(PATHS.matcher(complaint).replaceAll("")).find();
    }

    /** Returns the group that a PostgreSQL error message refers to, or empty if the message is not recognized. */
    static Optional<TlsPart> blamedIn(String complaint) {
        String text = QUOTED.matcher(complaint).replaceAll("");
        return Stream.of(values())
                .filter(part -> part.words.matcher(text).find())
                .findFirst();
    }
}
