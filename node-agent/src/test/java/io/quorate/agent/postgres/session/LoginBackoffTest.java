package io.quorate.agent.postgres.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.postgres.datadir.Deadline;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LoginBackoffTest {
    private final AtomicLong now = new AtomicLong();
    private final LoginBackoff backoff = new LoginBackoff(now::get);

    @Test
    void a_login_that_timed_out_on_an_overloaded_server_is_repeated_only_with_more_time_or_later() throws SQLException {
        fail(new SQLException("Connection attempt timed out.", "08001"));
        backoff.overloaded();

        assertThatThrownBy(() -> login(5)).isInstanceOf(SQLTimeoutException.class);
        assertThat(login(60)).isTrue();

        pass(31);
        backoff.overloaded();
        assertThat(login(5)).isTrue();
    }

    @Test
    void logins_resume_when_the_overload_ends() throws SQLException {
        fail(new SQLException("Connection attempt timed out.", "08001"));
        backoff.overloaded();

        pass(4);

        assertThat(login(5)).isTrue();
    }

    @Test
    void a_late_refusal_is_no_timeout() throws SQLException {
        fail(RefusedByServer.byLock());
        backoff.overloaded();

        assertThat(login(5)).isTrue();
    }

    private void fail(SQLException failure) {
        assertThatThrownBy(() -> backoff.attempt(Deadline.in(Duration.ofSeconds(10)), () -> {
                    pass(5);
                    throw failure;
                }))
                .isSameAs(failure);
    }

    private boolean login(int limitSeconds) throws SQLException {
        return backoff.attempt(Deadline.in(Duration.ofSeconds(limitSeconds)), () -> true);
    }

    private void pass(int seconds) {
        now.addAndGet(Duration.ofSeconds(seconds).toNanos());
    }
}
