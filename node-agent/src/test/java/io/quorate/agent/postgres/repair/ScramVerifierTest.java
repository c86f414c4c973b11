package io.quorate.agent.postgres.repair;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ScramVerifierTest {
    @Test
    void a_verifier_matches_its_own_password_only() {
        String verifier = ScramVerifier.of("pencil");

        assertThat(verifier).startsWith("SCRAM-SHA-256$4096:").doesNotContain("pencil");
        assertThat(ScramVerifier.matches(verifier, "pencil")).isTrue();
        assertThat(ScramVerifier.matches(verifier, "pencil2")).isFalse();
        assertThat(ScramVerifier.matches("md5a6343a68d964ca596d9752250d54bb8a", "pencil"))
                .isFalse();
        assertThat(ScramVerifier.of("pencil")).isNotEqualTo(verifier);
    }

    @Test
    void a_password_is_prepared_as_postgresql_does() {
        String verifier = ScramVerifier.of("p\u00ADass\u00A0w\u2168rd");

        assertThat(ScramVerifier.matches(verifier, "pass wIXrd")).isTrue();
        assertThat(ScramVerifier.matches(verifier, "pass w\u2168rd")).isTrue();
        assertThat(ScramVerifier.matches(ScramVerifier.of("bell\u0007\u2168"), "bell\u0007IX"))
                .as("a password with prohibited characters is used without normalization")
                .isFalse();
    }
}
