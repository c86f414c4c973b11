package io.quorate.agent.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.model.NodeId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import javax.net.ssl.X509ExtendedTrustManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class JoinTokenTest {
    private static final NodeId N2 = new NodeId("n2");
    private static final Instant CREATED = Instant.parse("2026-12-22T09:14:00Z");
    private static final String VALID_TOKEN = "n2.20810.-OvKVwzCxUDWD3JgfMVbCQ.1MRiGzqJ-HMRE55ny0nrrg";

    @TempDir
    private Path directory;

    private CertificateAuthority authority;

    @BeforeEach
    void makeAuthority() throws Exception {
        authority = newAuthority("secrets");
    }

    private CertificateAuthority newAuthority(String name) throws Exception {
        Path made = Files.createDirectories(directory.resolve(name));
        assertThat(CertificateAuthority.create(made)).hasSize(2);
        return CertificateAuthority.read(made);
    }

    private static Caller verify(CertificateAuthority authority, String cluster, String code, Instant now)
            throws JoinTokenException {
        return new TrustVerifier(cluster, authority).verify(JoinToken.parse(code), "n1", now);
    }

    @Test
    void a_token_has_54_characters_and_is_valid_until_the_end_of_the_next_day() throws Exception {
        JoinToken token = authority.createJoinToken("demo", N2, MemberIncarnation.INITIAL, CREATED);

        assertThat(token.text()).hasSize(54).startsWith("n2.20810.");
        assertThat(JoinToken.parse(token.text())).isEqualTo(token);
        for (Duration later : new Duration[] {Duration.ofDays(-1), Duration.ZERO, Duration.ofHours(38)}) {
            assertThat(verify(authority, "demo", token.text(), CREATED.plus(later)))
                    .isEqualTo(new Caller("demo", Caller.Role.INVITED, "n2"));
        }
        assertThatThrownBy(() -> verify(authority, "demo", token.text(), CREATED.plus(Duration.ofHours(39))))
                .hasMessageStartingWith(
                        "the join token for n2 expired at the end of 2026-12-23 (the clock of n1 shows 2026-12-24 00:14 UTC)")
                .hasMessageContaining("clusterctl member invite n2");
    }

    @Test
    void a_token_from_a_clock_that_is_far_ahead_is_refused_except_for_a_bootstrap() throws Exception {
        Instant ahead = CREATED.plus(Duration.ofDays(365));
        String later = authority
                .createJoinToken("demo", N2, new MemberIncarnation(2, 0), ahead)
                .text();
        String initialMember = authority
                .createJoinToken("demo", N2, MemberIncarnation.INITIAL, ahead)
                .text();

        assertThatThrownBy(() -> verify(authority, "demo", later, CREATED))
                .hasMessageStartingWith(
                        "the join token for n2 is valid until 2027-12-23, which is too far in the future by the"
                                + " clock of n1 (2026-12-22 09:14 UTC)")
                .hasMessageContaining("'clusterctl member invite n2'");
        assertThat(verify(authority, "demo", later, ahead.minus(Duration.ofDays(1)))
                        .name())
                .isEqualTo("n2");
        assertThatThrownBy(() -> verify(authority, "demo", later, ahead.minus(Duration.ofDays(2))))
                .hasMessageContaining("too far in the future");
        assertThat(verify(authority, "demo", initialMember, CREATED).name()).isEqualTo("n2");
    }

    @Test
    void only_nodes_with_the_ca_key_can_verify_a_token() throws Exception {
        String code = authority
                .createJoinToken("demo", N2, MemberIncarnation.INITIAL, CREATED)
                .text();
        CertificateAuthority copy = CertificateAuthority.read(directory.resolve("secrets"));
        CertificateAuthority witness = new CertificateAuthority(authority.trusted(), Optional.empty());
        CertificateAuthority otherCa = newAuthority("others");

        assertThat(verify(copy, "demo", code, CREATED).name()).isEqualTo("n2");
        assertThatThrownBy(() -> verify(witness, "demo", code, CREATED))
                .hasMessageContaining("n1, which does not have authority.key");
        assertThatThrownBy(() -> witness.createJoinToken("demo", N2, MemberIncarnation.INITIAL, CREATED))
                .hasMessageContaining("authority.key");
        assertThatThrownBy(() -> verify(otherCa, "demo", code, CREATED))
                .hasMessageContaining("issued by another cluster");
        assertThatThrownBy(() -> verify(authority, "test", code, CREATED))
                .hasMessageContaining("issued by another cluster");
    }

    @Test
    void a_joining_machine_rejects_user_certificates_and_other_clusters() throws Exception {
        CertificateAuthority otherCa = newAuthority("others");
        X509ExtendedTrustManager hosts = authority
                .createJoinToken("demo", N2, MemberIncarnation.INITIAL, CREATED)
                .trustManager();

        hosts.checkServerTrusted(chain(authority, Caller.Role.NODE, authority), "EC");
        assertThatThrownBy(() -> hosts.checkServerTrusted(chain(authority, Caller.Role.OPERATOR, authority), "EC"))
                .hasMessageContaining("the server is not a cluster node");
        assertThatThrownBy(() -> hosts.checkServerTrusted(chain(otherCa, Caller.Role.NODE, otherCa), "EC"))
                .hasMessageContaining("the server uses a different certificate authority");
        assertThatThrownBy(() -> hosts.checkServerTrusted(chain(otherCa, Caller.Role.NODE, authority), "EC"))
                .hasMessageContaining("not signed by the CA certificate that it sent");
    }

    /**
     * Returns a chain with a certificate that {@code signing} has issued, followed by the CA certificate of
     * {@code sent}.
     */
    private static X509Certificate[] chain(CertificateAuthority signing, Caller.Role role, CertificateAuthority sent)
            throws Exception {
        X509Certificate certificate = signing.signer()
                .orElseThrow()
                .issue(
                        new Caller("demo", role, "n1"),
                        List.of(),
                        Certificates.NEVER,
                        Certificates.newKeys().getPublic());
        return new X509Certificate[] {certificate, sent.trusted().get(0)};
    }

    @Test
    void each_incarnation_of_a_node_has_a_different_token() throws Exception {
        List<MemberIncarnation> incarnations = List.of(
                MemberIncarnation.INITIAL,
                new MemberIncarnation(2, 0),
                new MemberIncarnation(12, 0),
                new MemberIncarnation(2, 1));
        List<JoinToken> made = new ArrayList<>();
        for (MemberIncarnation memberIncarnation : incarnations) {
            JoinToken token = authority.createJoinToken("demo", N2, memberIncarnation, CREATED);
            assertThat(JoinToken.parse(token.text())).isEqualTo(token);
            assertThat(verify(authority, "demo", token.text(), CREATED).name()).isEqualTo("n2");
            made.add(token);
        }

        assertThat(made).extracting(JoinToken::incarnation).isEqualTo(incarnations);
        assertThat(made).extracting(JoinToken::mac).doesNotHaveDuplicates();
        assertThat(made.get(1).text()).startsWith("n2.20810-2.");
        assertThat(made.get(3).text()).startsWith("n2.20810-2-1.");
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "2, 0", "2, 1"})
    void any_change_invalidates_a_token(int incarnation, int recovery) throws Exception {
        String code = authority
                .createJoinToken("demo", N2, new MemberIncarnation(incarnation, recovery), CREATED)
                .text();
        for (int i = 0; i < code.length(); i++) {
            for (char other : new char[] {'3', 'A', '.', '-'}) {
                String changed = code.substring(0, i) + other + code.substring(i + 1);
                if (!changed.equals(code)) {
                    assertThatThrownBy(() -> verify(authority, "demo", changed, CREATED))
                            .as(changed)
                            .isInstanceOf(JoinTokenException.class);
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 8, 9, 20, 31, 32, 33, 53})
    void a_truncated_token_is_reported_as_truncated(int length) {
        assertThatThrownBy(() -> JoinToken.parse(VALID_TOKEN.substring(0, length)))
                .hasMessage("the join token is truncated after " + length
                        + " characters: copy the entire command again, as a single line");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "'n2.20810.-OvKVwzCxUDWD3Jgf MVbCQ.1MRiGzqJ-HMRE55ny0nrrg'|a space or a line break after 26 characters",
                "'n2.20810.-OvKVwzCxUDWD3JgfMVbCQ\n.1MRiGzqJ-HMRE55ny0nrrg'|a space or a line break after 31 characters",
                "n2.20810.-OvKVwzCxUDWD3JgfMVbCQ.1MRiGzqJ-HMRE55ny0nrrgX|has the wrong length",
                "n2.20810.OvKVwzCxUDWD3JgfMVbCQ.1MRiGzqJ-HMRE55ny0nrrg|has the wrong length",
                "n2.20810.-OvKVwzCxUDWD3JgfMVbCQ.1MRiGzqJ+HMRE55ny0nrrg|invalid join token",
                "N2.20810.-OvKVwzCxUDWD3JgfMVbCQ.1MRiGzqJ-HMRE55ny0nrrg|invalid join token",
                "n2.tomorrow.-OvKVwzCxUDWD3JgfMVbCQ.1MRiGzqJ-HMRE55ny0nrrg|invalid join token",
                "db1:7401|invalid join token",
                "''|invalid join token"
            })
    void a_malformed_token_is_explained_without_revealing_it(String pasted, String reason) {
        assertThatThrownBy(() -> JoinToken.parse(pasted))
                .isInstanceOf(JoinTokenException.class)
                .hasMessageContaining(reason)
                .message()
                .doesNotContain("OvKVwz", "1MRiG");
    }

    @Test
    void surrounding_whitespace_is_ignored() throws Exception {
        assertThat(JoinToken.parse(" " + VALID_TOKEN + "\r\n").text()).isEqualTo(VALID_TOKEN);
    }

    @Test
    void random_input_is_rejected_with_a_message_or_parsed_unchanged() {
        Random random = new Random(20_810);
        String letters = "n2.0123456789abcXYZ-_.. \t\n\u00e4\u0000\ud83d";
        for (int i = 0; i < 100_000; i++) {
            StringBuilder text = new StringBuilder(VALID_TOKEN);
            for (int change = random.nextInt(4); change >= 0; change--) {
                char letter = letters.charAt(random.nextInt(letters.length()));
                int at = random.nextInt(text.length() + 1);
                switch (random.nextInt(3)) {
                    case 0 -> text.insert(at, letter);
                    case 1 -> text.setLength(Math.max(at, 1));
                    default -> text.setCharAt(Math.min(at, text.length() - 1), letter);
                }
            }
            try {
                assertThat(JoinToken.parse(text.toString()).text())
                        .isEqualTo(text.toString().strip());
            } catch (JoinTokenException refused) {
                assertThat(refused.getMessage()).isNotBlank().doesNotContain("OvKVwz", "1MRiG");
            }
        }
    }

    @Test
    void to_string_does_not_reveal_the_secret() throws Exception {
        assertThat(JoinToken.parse(VALID_TOKEN)).hasToString("a join token for n2");
    }
}
