package io.quorate.agent.postgres.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.ActionResult;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class AttemptsTest {
    @Test
    void an_error_of_postgresql_is_reported_without_the_name_of_a_java_class() {
        ActionResult<Void> result = Attempts.runAndCatch("clone", Duration.ofSeconds(1), deadline -> {
            throw new SQLException("FATAL: the database system is shutting down");
        });

        assertThat(result).isEqualTo(ActionResult.failed("clone: FATAL: the database system is shutting down"));
    }
}
