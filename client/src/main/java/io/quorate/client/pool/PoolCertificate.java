package io.quorate.client.pool;

import io.quorate.client.AccessFile;
import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Invocation;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.time.Duration;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Chooses the certificate that the setup stores on an application's host.
 *
 * @param otherNames the remaining subject alternative names. They include the time of issue, which successors keep.
 */
record PoolCertificate(AccessFile file, String name, boolean isPool, List<String> otherNames) {
    private static final Pattern IDENTITY = Pattern.compile("quorate://[^/]+/([a-z]+)/(.+)");
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Reads the role from the signed certificate, because the text around it can be edited. */
    static PoolCertificate of(AccessFile file) throws IOException {
        List<String> names;
        try {
            names = Stream.ofNullable(file.certificate().getSubjectAlternativeNames())
                    .flatMap(Collection::stream)
                    .map(name -> String.valueOf(name.get(1)))
                    .toList();
        } catch (CertificateParsingException e) {
            throw new IOException("could not parse the certificate in " + file.path() + ": " + e.getMessage(), e);
        }
        Matcher identity = names.stream()
                .map(IDENTITY::matcher)
                .filter(Matcher::matches)
                .findFirst()
                .orElseThrow(() -> new IOException("the certificate in " + file.path() + " was not issued by Quorate"));
        return new PoolCertificate(
                file,
                identity.group(2),
                identity.group(1).equals("pool"),
                names.stream().filter(name -> !name.equals(identity.group())).toList());
    }

    /** Returns the content for the controller's file. An operator obtains a pool certificate if all agents accept one. */
    String contentFor(Path installed, boolean supportsPoolRole, Invocation invocation) throws IOException {
        if (isPool) {
            return file.text();
        }
        String warning = "clusterctl: warning: the operator certificate " + name
                + " gives this host full control of the cluster: ";
        if (!supportsPoolRole) {
            invocation.progress(
                    warning + "when all agents are upgraded, 'clusterctl check pools' shows how to replace it");
            return file.text();
        }
        String before = PoolFiles.read(installed);
        if (!before.isEmpty() && hasWorkingSuccessor(installed, invocation)) {
            return before;
        }
        Outcome<String> outcome;
        try (ClusterClient client = invocation.connect()) {
            outcome = client.issuePoolCertificate(invocation.atLeast(TIMEOUT));
        }
        if (outcome instanceof Outcome.Done<String> issued) {
            invocation.progress(
                    "clusterctl: the controller gets a pool certificate instead of the operator certificate " + name
                            + ". Delete the copies of that file, and when no other host uses it, run 'clusterctl access revoke "
                            + name + " --serial "
                            + HexFormat.of()
                                    .withUpperCase()
                                    .formatHex(
                                            file.certificate().getSerialNumber().toByteArray())
                            + "' on a node");
            return issued.value();
        }
        String failure = "could not obtain a pool certificate ("
                + outcome.obstacle().orElseThrow() + "): run 'quorate-agent access " + name
                + " --pool' on a node, and pass that file with --access";
        if (!before.equals(file.text())) {
            throw new IOException(failure);
        }
        // The host has this certificate already, and must be able to change a password while the CA key is offline.
        invocation.progress(warning + failure);
        return before;
    }

    /** Detects the result of an earlier run, so that repeated runs do not fill the cluster's list of certificates. */
    private boolean hasWorkingSuccessor(Path installed, Invocation invocation) {
        try {
            PoolCertificate stored = of(AccessFile.read(installed));
            if (!stored.isPool || !stored.name.equals(name) || !stored.otherNames.equals(otherNames)) {
                return false;
            }
            try (ClusterClient client = new ClusterClient(invocation.requiredEndpoints(), stored.file.credentials())) {
                return client.renewCertificate(TIMEOUT).obstacle().isEmpty();
            }
        } catch (IOException e) {
            invocation.progress("clusterctl: the installed certificate will be replaced: " + FailureText.of(e));
            return false;
        }
    }
}
