package io.quorate.agent.pki;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The identity in a certificate. It is stored as a subject alternative name of the form
 * {@code quorate://CLUSTER/ROLE/NAME}.
 *
 * @param cluster the only cluster in which the certificate is valid
 */
public record Caller(String cluster, Role role, String name) {
    /** Describes the valid user names, for error messages. */
    public static final String NAME_RULE =
            "1 to 40 letters, digits, dots, hyphens, @ or _, beginning with a letter or digit";

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@-]{0,39}");
    private static final Pattern URI =
            Pattern.compile("quorate://([a-z0-9-]+)/(node|operator|viewer|pool)/(" + NAME + ")");

    /** The type of an alternative name that is a URI. */
    private static final int URI_NAME = 6;

    /** The permissions of a caller. */
    public enum Role {
        /** The agent of a cluster member. */
        NODE,
        /** A user with full read and write access. */
        OPERATOR,
        /** A user with read-only access. */
        VIEWER,
        /** The controller of a connection pool. Agents that do not know this role reject its certificates. */
        POOL,
        /**
         * A machine that is about to become this node and has no certificate yet. It presents an {@link JoinToken},
         * which allows it only to join.
         */
        INVITED;

        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public static boolean isName(String text) {
        return NAME.matcher(text).matches();
    }

    String uri() {
        return "quorate://" + cluster + "/" + role.word() + "/" + name;
    }

    /** Returns the identity in the certificate, or empty if the certificate was not issued for Quorate. */
    static Optional<Caller> of(X509Certificate certificate) {
        return findUri(certificate, URI)
                .map(uri ->
                        new Caller(uri.group(1), Role.valueOf(uri.group(2).toUpperCase(Locale.ROOT)), uri.group(3)));
    }

    /** Returns the first subject alternative name that is a URI and matches the pattern. */
    static Optional<Matcher> findUri(X509Certificate certificate, Pattern pattern) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null
                    ? Optional.empty()
                    : names.stream()
                            .filter(name -> name.get(0).equals(URI_NAME))
                            .map(name -> pattern.matcher(String.valueOf(name.get(1))))
                            .filter(Matcher::matches)
                            .findFirst();
        } catch (CertificateParsingException e) {
            return Optional.empty();
        }
    }

    /** Returns a description for messages, such as {@code alice is a viewer}. */
    public String describe() {
        return switch (role) {
            case OPERATOR -> name + " is an operator";
            case NODE, VIEWER, POOL -> name + " is a " + role.word();
            case INVITED -> name + " has a join token and has not joined yet";
        };
    }

    /** Returns the command that issues another client certificate with this name and no further permissions. */
    public String accessCommand() {
        return "quorate-agent access " + name + (role == Role.VIEWER || role == Role.POOL ? " --" + role.word() : "");
    }
}
