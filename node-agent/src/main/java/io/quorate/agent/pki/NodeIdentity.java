package io.quorate.agent.pki;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.pki.Caller.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Who this node is, and whom it knows. Its key and certificate are made anew at each start where the authority's key is; else those of before
 * are kept. They have no end, so nothing has to be renewed.
 */
public final class NodeIdentity {
    private static final Logger LOG = LoggerFactory.getLogger(NodeIdentity.class);
    private static final String FILE = "node.pem";

    private final X509ExtendedKeyManager key;
    private final Trust trust;

    private NodeIdentity(X509ExtendedKeyManager key, Trust trust) {
        this.key = key;
        this.trust = trust;
    }

    /** Its key, and its certificate: both in one file, which PostgreSQL can take for either. */
    public static Path fileIn(Path directory) {
        return directory.resolve(FILE);
    }

    /**
     * @param directory for this node's own file
     * @param hosts by which its applications know it
     * @throws IdentityException if this node cannot say who it is
     */
    public static NodeIdentity open(
            Authority authority, String cluster, String node, List<String> hosts, Path directory)
            throws IdentityException {
        Trust trust = new Trust(cluster, authority);
        Caller self = new Caller(cluster, Role.NODE, node);
        Path file = fileIn(directory);
        if (authority.signer().isPresent()) {
            try {
                return new NodeIdentity(make(authority.signer().get(), self, hosts, directory), trust);
            } catch (IdentityException e) {
                if (!Files.exists(file)) {
                    throw e;
                }
                // A full disk, say: the primary's agent has to be back before its lease ends.
                LOG.atWarn().log("the certificate of before is kept: " + e.getMessage());
            }
        }
        if (Files.exists(file)) {
            return new NodeIdentity(kept(KeyFile.readSecret(file), authority, trust, self, file), trust);
        }
        throw new IdentityException("this node has no certificate (" + file + "), and none can be made: "
                + Authority.KEY + " is not among the secrets");
    }

    private static X509ExtendedKeyManager make(
            Authority.Signer signer, Caller caller, List<String> hosts, Path directory) throws IdentityException {
        Path file = fileIn(directory);
        try {
            KeyPair keys = Certificates.newKeys();
            X509Certificate certificate = signer.issue(caller, hosts, Certificates.NEVER, keys.getPublic());
            DurableFiles files = DurableFiles.secretsOfAgent();
            files.makeDirectory(directory);
            // One file, so that key and certificate are replaced at one instant.
            files.write(file, KeyFile.text(keys.getPrivate()) + KeyFile.text(certificate));
            return new OwnKey(keys.getPrivate(), certificate, signer.certificate());
        } catch (IOException e) {
            throw new IdentityException(file + " cannot be written: " + e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK makes keys on this curve", e);
        }
    }

    private static X509ExtendedKeyManager kept(KeyFile file, Authority authority, Trust trust, Caller self, Path path)
            throws IdentityException {
        if (file.keys().size() != 1
                || file.certificates().isEmpty()
                || !KeyFile.belongsTo(file.keys().get(0), file.certificates().get(0))) {
            throw new IdentityException(path + " does not hold a key and its certificate: remove it, and put "
                    + Authority.KEY + " among the secrets for one start");
        }
        X509Certificate certificate = file.certificates().get(0);
        Trust.Verdict verdict = trust.judge(certificate);
        if (!verdict.caller().equals(Optional.of(self))) {
            throw new IdentityException("the certificate in " + path + " "
                    + verdict.caller()
                            .map(other -> "is another's: " + other.sentence())
                            .orElse(verdict.refusal()));
        }
        return new OwnKey(
                file.keys().get(0), certificate, authority.signerOf(certificate).orElseThrow());
    }

    /** What this node shows. */
    public X509ExtendedKeyManager key() {
        return key;
    }

    /** For connections between nodes. */
    public X509ExtendedTrustManager nodesOnly() {
        return new NodeTrust(trust);
    }

    /** For a port whose calls are judged one by one, by {@link #trust}. */
    public X509ExtendedTrustManager anyCaller() {
        return new AnyCaller();
    }

    public Trust trust() {
        return trust;
    }
}
