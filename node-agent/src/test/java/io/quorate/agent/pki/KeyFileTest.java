package io.quorate.agent.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyFileTest {
    @TempDir
    private Path directory;

    private KeyPair keys;
    private X509Certificate certificate;
    private String text = "";

    @BeforeEach
    void make() throws Exception {
        keys = Certificates.newKeys();
        certificate = Certificates.createCaCertificate(keys, "test");
        text = KeyFile.text(keys.getPrivate()) + KeyFile.text(certificate);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "as it is",
                "CRLF",
                "blank lines",
                "a byte order mark",
                "a comment in Latin-1",
                "no last line feed",
                "one long line"
            })
    void a_file_is_read_however_it_was_saved(String how) throws Exception {
        String saved = switch (how) {
            case "CRLF" -> text.replace("\n", "\r\n");
            case "blank lines" -> "\n\n" + text.replace("-----\n", "-----\n\n");
            case "a byte order mark" -> "\u00ef\u00bb\u00bf" + text;
            case "a comment in Latin-1" -> "B\u00fcro: not for Bob\n" + text;
            case "no last line feed" -> text.stripTrailing();
            case "one long line" -> text.replaceAll("(?<=[A-Za-z0-9+/])\n(?=[A-Za-z0-9+/=])", "");
            default -> text;
        };
        Path file = Files.write(directory.resolve("node.pem"), saved.getBytes(StandardCharsets.ISO_8859_1));

        KeyFile read = KeyFile.read(file);

        assertThat(read.keys()).containsExactly(keys.getPrivate());
        assertThat(read.certificates()).containsExactly(certificate);
    }

    @Test
    void a_key_that_others_can_read_is_refused_with_the_command_that_helps() throws Exception {
        Path file = Files.writeString(directory.resolve("node.pem"), text);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));

        assertThatThrownBy(() -> KeyFile.readSecret(file))
                .isInstanceOf(IdentityException.class)
                .hasMessageContaining("has mode rw-r-----")
                .hasMessageContaining("chmod 600 " + file);
    }

    @Test
    void an_invalid_file_is_rejected_with_a_description_of_its_content() {
        assertThatThrownBy(() -> KeyFile.parse(text.substring(0, text.length() - 40), "node.pem"))
                .hasMessageContaining("node.pem is corrupt");
        assertThatThrownBy(() -> KeyFile.parse(
                        text.replace("BEGIN PRIVATE", "BEGIN RSA PRIVATE").replace("END PRIVATE", "END RSA PRIVATE"),
                        "node.pem"))
                .hasMessageContaining("'RSA PRIVATE KEY'")
                .hasMessageContaining("PKCS#8");
    }

    /** Any content is either parsed or rejected with a message, and never causes another exception. */
    @Test
    void random_corruption_is_rejected_with_a_message() {
        Random random = new Random(20261222);
        for (int i = 0; i < 2000; i++) {
            StringBuilder noisy = new StringBuilder(text);
            for (int changes = random.nextInt(4) + 1; changes > 0; changes--) {
                noisy.setCharAt(random.nextInt(noisy.length()), (char) random.nextInt(256));
            }
            try {
                assertThat(KeyFile.parse(noisy.toString(), "noise").keys().size())
                        .isLessThanOrEqualTo(1);
            } catch (IdentityException refused) {
                assertThat(refused).hasMessageStartingWith("noise ");
            }
        }
    }
}
