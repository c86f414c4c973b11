package io.quorate.agent.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.quorate.agent.pki.Caller.Role;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CertificatesTest {
    private static final Caller NODE = new Caller("demo", Role.NODE, "n1");

    @TempDir
    private Path directory;

    private X509Certificate authority;
    private X509Certificate node;

    @BeforeEach
    void make() throws Exception {
        KeyPair keys = Certificates.newKeys();
        authority = Certificates.createCaCertificate(keys, "Quorate authority");
        node = Certificates.issue(
                NODE,
                List.of("node.demo.quorate", "10.0.0.1", "2001:db8::1"),
                Certificates.NEVER,
                Certificates.newKeys().getPublic(),
                authority,
                keys.getPrivate());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"1970-01-02T00:00:00Z", "2026-12-22T00:00:00Z", "2049-12-31T23:59:59Z", "2200-01-01T00:00:00Z"})
    void a_certificate_is_valid_at_any_date(String clock) throws Exception {
        PKIXParameters rules = new PKIXParameters(Set.of(new TrustAnchor(authority, null)));
        rules.setRevocationEnabled(false);
        rules.setDate(Date.from(Instant.parse(clock)));

        assertThatCode(() -> CertPathValidator.getInstance("PKIX")
                        .validate(CertificateFactory.getInstance("X.509").generateCertPath(List.of(node)), rules))
                .doesNotThrowAnyException();
    }

    @Test
    void openssl_accepts_it_in_strict_mode() throws Exception {
        Path trusted = write("authority.pem", KeyFile.text(authority));
        Path leaf = write("node.pem", KeyFile.text(node));

        assertThat(openssl("verify", "-x509_strict", "-CAfile", trusted.toString(), leaf.toString()))
                .endsWith(": OK\n");
        assertThat(openssl("x509", "-noout", "-text", "-in", leaf.toString()))
                .contains("URI:quorate://demo/node/n1, DNS:node.demo.quorate, IP Address:10.0.0.1, IP Address:2001:DB8")
                .contains("Not After : Dec 31 23:59:59 9999 GMT")
                .contains("TLS Web Server Authentication, TLS Web Client Authentication");
    }

    @Test
    void the_identity_can_be_read_from_the_certificate() {
        assertThat(Caller.of(node)).contains(NODE);
        assertThat(Caller.of(authority)).isEmpty();
    }

    private Path write(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text);
    }

    private static String openssl(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("openssl"));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
