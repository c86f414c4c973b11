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

class InvitationTest {
    private static final NodeId N2 = new NodeId("n2");
    private static final Instant MADE = Instant.parse("2026-12-22T09:14:00Z");
    private static final String WHOLE = "n2.20810.-OvKVwzCxUDWD3JgfMVbCQ.1MRiGzqJ-HMRE55ny0nrrg";

    @TempDir
    private Path directory;

    private Authority authority;

    @BeforeEach
    void makeAuthority() throws Exception {
        authority = newAuthority("secrets");
    }

    private Authority newAuthority(String name) throws Exception {
        Path made = Files.createDirectories(directory.resolve(name));
        assertThat(Authority.make(made)).hasSize(2);
        return Authority.read(made);
    }

    private static Caller judge(Authority authority, String cluster, String code, Instant now)
            throws InvitationException {
        return new Trust(cluster, authority).judge(Invitation.parse(code), "n1", now);
    }

    @Test
    void it_is_one_word_of_54_characters_and_lets_its_node_in_until_the_next_day_has_ended() throws Exception {
        Invitation invitation = authority.invite("demo", N2, MemberLife.FOUNDER, MADE);

        assertThat(invitation.text()).hasSize(54).startsWith("n2.20810.");
        assertThat(Invitation.parse(invitation.text())).isEqualTo(invitation);
        for (Duration later : new Duration[] {Duration.ofDays(-1), Duration.ZERO, Duration.ofHours(38)}) {
            assertThat(judge(authority, "demo", invitation.text(), MADE.plus(later)))
                    .isEqualTo(new Caller("demo", Caller.Role.INVITED, "n2"));
        }
        assertThatThrownBy(() -> judge(authority, "demo", invitation.text(), MADE.plus(Duration.ofHours(39))))
                .hasMessageStartingWith(
                        "the invitation for n2 ended with 2026-12-23 (by the clock of n1, 2026-12-24 00:14 UTC)")
                .hasMessageContaining("clusterctl member invite n2");
    }

    @Test
    void one_made_by_a_clock_that_is_far_ahead_is_refused_but_stops_no_founding() throws Exception {
        Instant ahead = MADE.plus(Duration.ofDays(365));
        String later = authority.invite("demo", N2, new MemberLife(2, 0), ahead).text();
        String founder = authority.invite("demo", N2, MemberLife.FOUNDER, ahead).text();

        assertThatThrownBy(() -> judge(authority, "demo", later, MADE))
                .hasMessageStartingWith("the invitation for n2 is good until 2027-12-23, which is too far ahead by the"
                        + " clock of n1 (2026-12-22 09:14 UTC)")
                .hasMessageContaining("'clusterctl member invite n2'");
        assertThat(judge(authority, "demo", later, ahead.minus(Duration.ofDays(1)))
                        .name())
                .isEqualTo("n2");
        assertThatThrownBy(() -> judge(authority, "demo", later, ahead.minus(Duration.ofDays(2))))
                .hasMessageContaining("too far ahead");
        assertThat(judge(authority, "demo", founder, MADE).name()).isEqualTo("n2");
    }

    @Test
    void every_node_with_the_authoritys_key_can_check_it_and_no_other() throws Exception {
        String code = authority.invite("demo", N2, MemberLife.FOUNDER, MADE).text();
        Authority copy = Authority.read(directory.resolve("secrets"));
        Authority witness = new Authority(authority.trusted(), Optional.empty());
        Authority stranger = newAuthority("others");

        assertThat(judge(copy, "demo", code, MADE).name()).isEqualTo("n2");
        assertThatThrownBy(() -> judge(witness, "demo", code, MADE))
                .hasMessageContaining("n1, which has no authority.key");
        assertThatThrownBy(() -> witness.invite("demo", N2, MemberLife.FOUNDER, MADE))
                .hasMessageContaining("authority.key");
        assertThatThrownBy(() -> judge(stranger, "demo", code, MADE)).hasMessageContaining("made by another cluster");
        assertThatThrownBy(() -> judge(authority, "test", code, MADE)).hasMessageContaining("made by another cluster");
    }

    @Test
    void an_invited_machine_takes_no_person_and_no_other_cluster_for_a_host() throws Exception {
        Authority stranger = newAuthority("others");
        X509ExtendedTrustManager hosts =
                authority.invite("demo", N2, MemberLife.FOUNDER, MADE).hosts();

        hosts.checkServerTrusted(shown(authority, Caller.Role.NODE, authority), "EC");
        assertThatThrownBy(() -> hosts.checkServerTrusted(shown(authority, Caller.Role.OPERATOR, authority), "EC"))
                .hasMessageContaining("it is no node");
        assertThatThrownBy(() -> hosts.checkServerTrusted(shown(stranger, Caller.Role.NODE, stranger), "EC"))
                .hasMessageContaining("it has another authority");
        assertThatThrownBy(() -> hosts.checkServerTrusted(shown(stranger, Caller.Role.NODE, authority), "EC"))
                .hasMessageContaining("not signed by the authority that it sends along");
    }

    /**
     * Returns a chain with a certificate that {@code signing} has issued, followed by the CA certificate of
     * {@code sent}.
     */
    private static X509Certificate[] shown(Authority signing, Caller.Role role, Authority sent) throws Exception {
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
    void in_each_life_of_its_node_it_is_another_one() throws Exception {
        List<MemberLife> lives =
                List.of(MemberLife.FOUNDER, new MemberLife(2, 0), new MemberLife(12, 0), new MemberLife(2, 1));
        List<Invitation> made = new ArrayList<>();
        for (MemberLife life : lives) {
            Invitation invitation = authority.invite("demo", N2, life, MADE);
            assertThat(Invitation.parse(invitation.text())).isEqualTo(invitation);
            assertThat(judge(authority, "demo", invitation.text(), MADE).name()).isEqualTo("n2");
            made.add(invitation);
        }

        assertThat(made).extracting(Invitation::life).isEqualTo(lives);
        assertThat(made).extracting(Invitation::proof).doesNotHaveDuplicates();
        assertThat(made.get(1).text()).startsWith("n2.20810-2.");
        assertThat(made.get(3).text()).startsWith("n2.20810-2-1.");
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "2, 0", "2, 1"})
    void whatever_is_changed_in_it_ends_it(int incarnation, int recovery) throws Exception {
        String code = authority
                .invite("demo", N2, new MemberLife(incarnation, recovery), MADE)
                .text();
        for (int i = 0; i < code.length(); i++) {
            for (char other : new char[] {'3', 'A', '.', '-'}) {
                String changed = code.substring(0, i) + other + code.substring(i + 1);
                if (!changed.equals(code)) {
                    assertThatThrownBy(() -> judge(authority, "demo", changed, MADE))
                            .as(changed)
                            .isInstanceOf(InvitationException.class);
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 8, 9, 20, 31, 32, 33, 53})
    void one_that_is_cut_off_by_a_terminal_is_told_so(int length) {
        assertThatThrownBy(() -> Invitation.parse(WHOLE.substring(0, length)))
                .hasMessage("the invitation is cut off after " + length
                        + " characters: copy the whole line once more, as one line");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "'n2.20810.-OvKVwzCxUDWD3Jgf MVbCQ.1MRiGzqJ-HMRE55ny0nrrg'|a blank or a line break after 26 characters",
                "'n2.20810.-OvKVwzCxUDWD3JgfMVbCQ\n.1MRiGzqJ-HMRE55ny0nrrg'|a blank or a line break after 31 characters",
                "n2.20810.-OvKVwzCxUDWD3JgfMVbCQ.1MRiGzqJ-HMRE55ny0nrrgX|does not have as many characters",
                "n2.20810.OvKVwzCxUDWD3JgfMVbCQ.1MRiGzqJ-HMRE55ny0nrrg|does not have as many characters",
                "n2.20810.-OvKVwzCxUDWD3JgfMVbCQ.1MRiGzqJ+HMRE55ny0nrrg|this is no invitation",
                "N2.20810.-OvKVwzCxUDWD3JgfMVbCQ.1MRiGzqJ-HMRE55ny0nrrg|this is no invitation",
                "n2.tomorrow.-OvKVwzCxUDWD3JgfMVbCQ.1MRiGzqJ-HMRE55ny0nrrg|this is no invitation",
                "db1:7401|this is no invitation",
                "''|this is no invitation"
            })
    void what_differs_from_what_was_printed_is_said_without_repeating_it(String pasted, String reason) {
        assertThatThrownBy(() -> Invitation.parse(pasted))
                .isInstanceOf(InvitationException.class)
                .hasMessageContaining(reason)
                .message()
                .doesNotContain("OvKVwz", "1MRiG");
    }

    @Test
    void blanks_around_it_do_no_harm() throws Exception {
        assertThat(Invitation.parse(" " + WHOLE + "\r\n").text()).isEqualTo(WHOLE);
    }

    @Test
    void noise_is_refused_in_words_or_read_as_it_stands() {
        Random random = new Random(20_810);
        String letters = "n2.0123456789abcXYZ-_.. \t\n\u00e4\u0000\ud83d";
        for (int i = 0; i < 100_000; i++) {
            StringBuilder text = new StringBuilder(WHOLE);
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
                assertThat(Invitation.parse(text.toString()).text())
                        .isEqualTo(text.toString().strip());
            } catch (InvitationException refused) {
                assertThat(refused.getMessage()).isNotBlank().doesNotContain("OvKVwz", "1MRiG");
            }
        }
    }

    @Test
    void nothing_that_prints_it_tells_its_secret() throws Exception {
        assertThat(Invitation.parse(WHOLE)).hasToString("an invitation for n2");
    }
}
