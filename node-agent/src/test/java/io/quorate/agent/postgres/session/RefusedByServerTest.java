package io.quorate.agent.postgres.session;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

class RefusedByServerTest {

    @Test
    void insufficient_privilege_is_a_refusal() {
        assertThat(RefusedByServer.in(answer("42501", "postinit.c")))
                .hasValueSatisfying(refusal -> assertThat(refusal.isForRole()).isTrue());
    }

    @Test
    void a_file_permission_error_is_not_attributed_to_the_role() {
        assertThat(RefusedByServer.in(answer("42501", "md.c")))
                .hasValueSatisfying(refusal -> assertThat(refusal.isForRole()).isFalse());
    }

    @Test
    void a_disk_that_fails_is_no_refusal() {
        assertThat(RefusedByServer.in(answer("58030", "md.c"))).isEmpty();
    }

    @Test
    void a_server_that_starts_or_stops_does_not_refuse() {
        assertThat(RefusedByServer.in(answer("57P03", "postmaster.c"))).isEmpty();
    }

    private static PSQLException answer(String state, String file) {
        return new PSQLException(new ServerErrorMessage("SFATAL\0C" + state + "\0Mno\0F" + file + "\0"));
    }
}
