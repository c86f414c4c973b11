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
 * Whom a certificate is for. It says so in a name of its own kind, {@code quorate://CLUSTER/ROLE/NAME}, among the subject's alternative names.
 *
 * @param cluster the only one in which it counts
 */
public record Caller(String cluster, Role role, String name) {
    /** What a name of a person may be. */
    public static final String RULE =
            "1 to 40 letters, digits, dots, hyphens, @ or _, beginning with a letter or digit";

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@-]{0,39}");
    private static final Pattern URI = Pattern.compile("quorate://([a-z0-9-]+)/(node|operator|viewer)/(" + NAME + ")");

    /** The type of an alternative name that is a URI. */
    private static final int URI_NAME = 6;

    /** What somebody may do. */
    public enum Role {
        /** An agent. */
        NODE,
        /** May change everything. */
        OPERATOR,
        /** May look at everything. */
        VIEWER,
        /** A machine that is to become this node, and has no certificate yet: shows an {@link Invitation}, and may join with it. */
        INVITED;

        String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public static boolean isName(String text) {
        return NAME.matcher(text).matches();
    }

    String uri() {
        return "quorate://" + cluster + "/" + role.word() + "/" + name;
    }

    /** Empty when it was made for something else. */
    static Optional<Caller> of(X509Certificate certificate) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null
                    ? Optional.empty()
                    : names.stream()
                            .filter(name -> name.get(0).equals(URI_NAME))
                            .map(name -> URI.matcher(String.valueOf(name.get(1))))
                            .filter(Matcher::matches)
                            .map(uri -> new Caller(
                                    uri.group(1), Role.valueOf(uri.group(2).toUpperCase(Locale.ROOT)), uri.group(3)))
                            .findFirst();
        } catch (CertificateParsingException e) {
            return Optional.empty();
        }
    }

    /** For people: {@code alice is a viewer}. */
    public String sentence() {
        return switch (role) {
            case OPERATOR -> name + " is an operator";
            case NODE, VIEWER -> name + " is a " + role.word();
            case INVITED -> name + " is invited, and has not joined yet";
        };
    }
}
