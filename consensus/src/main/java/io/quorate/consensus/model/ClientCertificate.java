package io.quorate.consensus.model;

/**
 * Describes the client certificate of a user or a program. Times are milliseconds since 1970.
 *
 * @param serial the serial number in uppercase hexadecimal digits
 * @param issuedAtMs 0 if the certificate does not contain the time, which is the case for those of earlier versions
 * @param authority the fingerprint of the certificate authority that signed the certificate
 */
public record ClientCertificate(
        String serial,
        String name,
        boolean isViewer,
        long issuedAtMs,
        long expiresAtMs,
        String authority,
        boolean isPool) {
    /** Describes the certificate of an operator or a viewer. */
    public ClientCertificate(
            String serial, String name, boolean isViewer, long issuedAtMs, long expiresAtMs, String authority) {
        this(serial, name, isViewer, issuedAtMs, expiresAtMs, authority, false);
    }
}
