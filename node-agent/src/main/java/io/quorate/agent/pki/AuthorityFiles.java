package io.quorate.agent.pki;

import io.quorate.agent.os.DurableFiles;
import io.quorate.consensus.model.AuthorityRotation;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Changes the files of the certificate authority (CA) in a secrets directory during a rotation.
 *
 * <p>Every write replaces one file atomically and leaves a directory from which an agent can start. Applying a step again,
 * or after a later step, changes nothing. Only one thread of a process may change the files.
 */
public record AuthorityFiles(Path secrets) {
    /** The name of the file that holds the key and the certificate of the new CA until the rotation ends. */
    public static final String NEXT = "authority-next.pem";

    /** Serializes the agents of a cluster on one machine, which can share the directory. */
    private static final String LOCK = ".authority.lock";

    /** Reads the CA that signs new client certificates, which is the new one as soon as this node trusts it. */
    public CertificateAuthority readForClients() throws IdentityException {
        CertificateAuthority current = CertificateAuthority.read(secrets);
        return next().map(NextAuthority::signer)
                .filter(signer -> current.trusted().contains(signer.certificate()))
                .map(signer -> new CertificateAuthority(current.trusted(), Optional.of(signer)))
                .orElse(current);
    }

    /** Returns the stored new CA, or empty if there is none. */
    public Optional<NextAuthority> next() throws IdentityException {
        Path file = secrets.resolve(NEXT);
        return Files.exists(file)
                ? Optional.of(NextAuthority.of(KeyFile.readSecret(file), "file " + file))
                : Optional.empty();
    }

    /** Checks that the agent can replace the files. */
    public void requireWritable() throws IdentityException {
        if (!Files.isWritable(secrets)) {
            throw new IdentityException("the agent cannot write to the secrets directory " + secrets
                    + ": make it writable for the agent's user, or replace the certificate authority manually");
        }
    }

    /** Stores the new CA without trusting it. */
    public void store(NextAuthority next) throws IdentityException, IOException {
        whileLocked(() -> write(NEXT, next.text()));
    }

    /**
     * Applies the current step of the rotation.
     *
     * @param offered the new CA from another node, for a node that was added after the start of the rotation
     */
    public void apply(AuthorityRotation rotation, Optional<NextAuthority> offered)
            throws IdentityException, IOException {
        String fingerprint = rotation.authority();
        Change change = switch (rotation.step()) {
            case PREPARING, PREPARED, TRUSTING, SWITCHING -> () -> install(rotation, offered);
            case RETIRING -> () -> remove(rotation.previous(), fingerprint);
            case CANCELLING -> () -> remove(List.of(fingerprint), fingerprint);
        };
        whileLocked(change);
    }

    private void install(AuthorityRotation rotation, Optional<NextAuthority> offered)
            throws IdentityException, IOException {
        String fingerprint = rotation.authority();
        boolean isSigner = rotation.step() == AuthorityRotation.Step.SWITCHING;
        CertificateAuthority current = CertificateAuthority.read(secrets);
        if (signerOf(current).equals(Optional.of(fingerprint))) {
            return;
        }
        if (rotation.previous().stream().noneMatch(current.fingerprints()::contains)) {
            // An operator has replaced the CA manually, possibly because the new key has leaked, so it must not return.
            if (isSigner) {
                // The rotation can no longer be cancelled, so let it end without a change.
                return;
            }
            throw new IdentityException("the certificate authority of this node was replaced during the rotation:"
                    + " run 'clusterctl access rotate-ca --cancel'");
        }
        Optional<NextAuthority> given =
                offered.filter(each -> each.fingerprint().equals(fingerprint));
        NextAuthority next = (given.isPresent() ? given : next())
                .filter(each -> each.fingerprint().equals(fingerprint))
                .orElseThrow(() -> new IdentityException(
                        "the key of certificate authority " + fingerprint + " is not in " + secrets.resolve(NEXT)));
        write(NEXT, next.text());
        if (!current.fingerprints().contains(fingerprint)) {
            List<X509Certificate> trusted = new ArrayList<>(current.trusted());
            trusted.add(next.signer().certificate());
            writeTrusted(trusted);
        }
        if (isSigner) {
            write(CertificateAuthority.KEY, KeyFile.text(next.signer().key()));
        }
    }

    private void remove(List<String> fingerprints, String next) throws IdentityException, IOException {
        CertificateAuthority current = CertificateAuthority.read(secrets);
        List<X509Certificate> remaining = current.trusted().stream()
                .filter(each -> !fingerprints.contains(Certificates.fingerprint(each)))
                .toList();
        if (remaining.isEmpty()
                || signerOf(current).filter(fingerprints::contains).isPresent()) {
            throw new IdentityException(
                    "this node still uses certificate authority " + String.join(" or ", fingerprints)
                            + ": copy " + CertificateAuthority.CERTIFICATES + " and " + CertificateAuthority.KEY
                            + " from another node");
        }
        if (remaining.size() < current.trusted().size()) {
            writeTrusted(remaining);
        }
        if (next().filter(stored -> stored.fingerprint().equals(next)).isPresent()) {
            DurableFiles.secretsOfAgent().delete(secrets.resolve(NEXT));
        }
    }

    private static Optional<String> signerOf(CertificateAuthority authority) {
        return authority.signer().map(signer -> Certificates.fingerprint(signer.certificate()));
    }

    private void writeTrusted(List<X509Certificate> trusted) throws IOException {
        write(
                CertificateAuthority.CERTIFICATES,
                trusted.stream().map(KeyFile::text).collect(Collectors.joining()));
    }

    private void write(String name, String text) throws IOException {
        var _ = DurableFiles.secretsOfAgent().writeChanged(secrets.resolve(name), text);
    }

    private void whileLocked(Change change) throws IdentityException, IOException {
        requireWritable();
        try (FileChannel channel = FileChannel.open(
                secrets.resolve(LOCK),
                Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
            // Closing the channel releases the lock.
            var _ = channel.lock();
            change.run();
        }
    }

    private interface Change {
        void run() throws IdentityException, IOException;
    }
}
