package io.quorate.agent.postgres.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which certificate a server presents, and which settings replace those with which it cannot start. */
class TlsSettingsTest {
    private static final Path OWN = Path.of("/srv/tls/node.pem");

    @TempDir
    Path data;

    private Path user;
    private Path shared;

    @BeforeEach
    void name() {
        user = data.resolve("user.conf");
        shared = data.resolve("shared.conf");
    }

    private ConfiguredTls read() throws IOException {
        return ConfiguredTls.read(user, shared, data);
    }

    private String defaults() throws IOException {
        return read().defaults(Optional.of(OWN), data);
    }

    @Test
    void clients_are_offered_tls_with_the_nodes_certificate_unless_its_agent_has_none() throws IOException {
        assertThat(defaults()).isEqualTo("""
                ssl = 'on'
                ssl_cert_file = '/srv/tls/node.pem'
                ssl_key_file = '/srv/tls/node.pem'
                """);
        assertThat(read().defaults(Optional.empty(), data)).isEmpty();
    }

    @Test
    void a_certificate_of_the_users_keeps_its_own_key() throws IOException {
        Files.writeString(user, "SSL_cert_file = 'mine.crt'\n");

        assertThat(defaults()).isEqualTo("ssl = 'on'\n");
        assertThat(read().certificate(data)).contains(data.resolve("mine.crt"));
    }

    @Test
    void a_certificate_at_the_default_path_is_used_if_the_user_has_enabled_tls() throws IOException {
        Files.writeString(user, "ssl = on\n");
        assertThat(defaults()).contains(OWN.toString());

        Files.createFile(data.resolve("server.crt"));

        assertThat(defaults()).isEqualTo("ssl = 'on'\n");
    }

    @Test
    void the_last_setting_wins_and_alter_system_comes_last() throws IOException {
        Files.writeString(user, "ssl_cert_file = 'a'\n");
        Files.writeString(shared, "ssl_cert_file = 'b'\n");
        assertThat(read().certificate(data)).contains(data.resolve("b"));

        Files.writeString(data.resolve("postgresql.auto.conf"), "ssl_cert_file = '/c'\nssl = off\n");

        assertThat(read().values()).isEqualTo(Map.of("ssl_cert_file", "/c", "ssl", "off"));
        assertThat(read().certificate(data)).as("no certificate is presented").isEmpty();
    }

    @Test
    void the_server_error_identifies_the_faulty_tls_setting() {
        assertThat(TlsPart.fromError("could not load server certificate file \"a cipher.pem\": no start line"))
                .contains(TlsPart.CERTIFICATE);
        assertThat(TlsPart.fromError("private key file \"x\" has group or world access. File must have permissions"))
                .contains(TlsPart.CERTIFICATE);
        assertThat(TlsPart.fromError("check of private key failed: key values mismatch"))
                .contains(TlsPart.CERTIFICATE);
        assertThat(TlsPart.fromError("could not load root certificate file \"x\": No such file or directory"))
                .contains(TlsPart.CLIENTS);
        assertThat(TlsPart.fromError("could not load SSL certificate revocation list file \"x\": no"))
                .contains(TlsPart.CLIENTS);
        assertThat(TlsPart.fromError("could not open DH parameters file \"private key\": no"))
                .contains(TlsPart.DH_PARAMETERS);
        assertThat(TlsPart.fromError("ECDH: unrecognized curve name: quatsch")).contains(TlsPart.CURVES);
        assertThat(TlsPart.fromError("could not set group names specified in ssl_groups: no"))
                .contains(TlsPart.CURVES);
        assertThat(TlsPart.fromError("could not set the TLSv1.2 cipher list (no valid ciphers available)"))
                .contains(TlsPart.CIPHERS);
        assertThat(TlsPart.fromError("could not set SSL protocol version range"))
                .contains(TlsPart.VERSIONS);
        assertThat(TlsPart.fromError("\"ssl_min_protocol_version\" setting \"TLSv1.3\" not supported by this build"))
                .contains(TlsPart.VERSIONS);
        assertThat(TlsPart.fromError("invalid value for parameter \"ssl_max_protocol_version\": \"TLSv9\""))
                .contains(TlsPart.VERSIONS);
        assertThat(TlsPart.fromError("SSL is not supported by this build")).contains(TlsPart.ENCRYPTION);
        assertThat(TlsPart.fromError("unrecognized configuration parameter \"ssl_quatsch\""))
                .isEmpty();
    }

    @Test
    void a_failed_passphrase_command_is_reported_without_its_text() {
        String serverError =
                "command \"vault-get --token=hvs.SECRET \"a\"\" failed. child process exited with exit code 1";
        assertThat(TlsPart.fromError(serverError)).contains(TlsPart.CERTIFICATE);
        assertThat(TlsFaults.NONE.and(TlsPart.CERTIFICATE, serverError).messages())
                .singleElement()
                .asString()
                .contains("ssl_passphrase_command failed. child process exited")
                .doesNotContain("SECRET");
    }

    @Test
    void an_unrelated_error_is_not_attributed_to_tls() {
        assertThat(TlsPart.isTlsError("could not write lock file \"/srv/tls/postmaster.pid\": No space left on device"))
                .isFalse();
        assertThat(TlsPart.isTlsError("parameter \"ssl\" requires a Boolean value"))
                .isTrue();
        assertThat(TlsPart.isTlsError("check of private key failed: no")).isTrue();
    }

    @Test
    void only_the_faulty_settings_are_overridden_and_the_file_says_why() throws IOException {
        Files.writeString(user, "ssl_ca_file = 'ca'\nssl_crl_file = 'crl'\nssl_ciphers = 'x'\n");
        TlsFaults faults =
                TlsFaults.NONE.and(TlsPart.CLIENTS, "could not load\nit").and(TlsPart.CLIENTS, "again");

        String text = faults.text(read(), OWN);

        assertThat(text).isEqualTo("# CLIENTS: could not load it\nssl_ca_file = ''\nssl_crl_file = ''\n");
        assertThat(TlsFaults.in(text)).isEqualTo(faults);
        assertThat(faults.covers("SSL_CA_file")).isTrue();
        assertThat(faults.covers("ssl_ciphers")).isFalse();
        assertThat(TlsFaults.NONE.and(TlsPart.CERTIFICATE, "no").text(read(), OWN))
                .isEqualTo(
                        "# CERTIFICATE: no\nssl_cert_file = '/srv/tls/node.pem'\nssl_key_file = '/srv/tls/node.pem'\n");
        assertThat(TlsFaults.in("")).isEqualTo(TlsFaults.NONE);
    }

    @Test
    void an_unrecognised_error_is_attributed_to_all_user_settings() throws IOException {
        Files.writeString(user, "ssl_ciphers = 'x'\nssl_max_protocol_version = 'TLSv1.2'\n");

        TlsFaults faults = TlsFaults.NONE.and("something new", read());

        assertThat(faults.reasons().keySet()).containsExactlyInAnyOrder(TlsPart.CIPHERS, TlsPart.VERSIONS);
    }
}
