package io.quorate.consensus.model;

/**
 * How the nodes verify a source, and how they identify themselves to it. Each path names a file on every node, or is empty.
 *
 * @param rootCertificate the file with the certificate authorities that the verification trusts
 * @param certificate the file with the client certificate
 */
public record SourceLogin(
        Verification verification, String rootCertificate, String certificate, String key, ClearText clearText) {
    /** The first format version that supports any other value than {@link #UNSPECIFIED}. */
    public static final int FORMAT = 13;

    public static final SourceLogin UNSPECIFIED = new SourceLogin(Verification.NONE, "", "", "", ClearText.UNSPECIFIED);
    public static final SourceLogin DEFAULT = UNSPECIFIED.with(ClearText.REFUSED);

    /** Determines how the server's certificate is checked, like libpq's {@code verify-ca} and {@code verify-full}. */
    public enum Verification {
        NONE,
        CA,
        FULL
    }

    /** Determines whether a server that has not been verified gets the password in clear text if it asks for that. */
    public enum ClearText {
        /** An earlier format has recorded the source, which may depend on such a login. */
        UNSPECIFIED,
        REFUSED,
        ALLOWED
    }

    public SourceLogin with(ClearText other) {
        return new SourceLogin(verification, rootCertificate, certificate, key, other);
    }

    public boolean verifies() {
        return verification != Verification.NONE;
    }

    public boolean refusesClearText() {
        return !verifies() && clearText == ClearText.REFUSED;
    }

    /** Returns the value of libpq's {@code sslmode}. */
    public String sslMode(boolean requiresTls) {
        return switch (verification) {
            case NONE -> requiresTls ? "require" : "prefer";
            case CA -> "verify-ca";
            case FULL -> "verify-full";
        };
    }

    /** Returns true if only channel binding authenticates the server. It excludes every method but SCRAM. */
    public boolean needsChannelBinding(boolean requiresTls) {
        return requiresTls && !verifies() && clearText != ClearText.ALLOWED;
    }
}
