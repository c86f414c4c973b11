package io.quorate.agent.postgres.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

class LoginCheckTest {
    private static final List<String> DATABASES = List.of("postgres", "app", "template1");

    private final Map<String, SQLException> failures = new HashMap<>();
    private final List<String> attempts = new ArrayList<>();
    private long now;
    private final LoginCheck check = new LoginCheck(DATABASES, this::login, () -> now);

    @Test
    void no_session_is_opened_while_other_checks_log_in() {
        for (int i = 0; i < 5; i++) {
            check.succeeded();
            pass(10);
        }
        assertThat(attempts).isEmpty();

        pass(2);
        assertThat(attempts).containsExactly("postgres");
    }

    @Test
    void a_fault_is_reported_after_ten_seconds_and_until_a_login_succeeds() {
        check.succeeded();
        failEverywhere("58P01", "dsm_impl.c");
        check.failed(error("58P01", "dsm_impl.c"));

        pass(10);
        assertThat(check.issues()).isEmpty();
        assertThat(check.isIdle()).isFalse();
        pass(1);
        assertThat(check.issues())
                .extracting(HealthIssue::condition)
                .containsExactly(HealthCondition.SHARED_MEMORY_LOST);
        assertThat(check.defects()).extracting(Defect::kind).containsExactly(Defect.Kind.SESSIONS);

        check.succeeded();
        assertThat(check.issues()).isEmpty();
        assertThat(check.defects()).isEmpty();
    }

    @Test
    void a_database_that_accepts_a_session_or_does_not_answer_prevents_the_report() {
        failEverywhere("58P01", "md.c");
        failures.remove("template1");
        pass(60);
        assertThat(check.issues()).isEmpty();

        failures.put("template1", new SQLTimeoutException("late"));
        pass(60);
        assertThat(check.issues()).isEmpty();
    }

    @Test
    void a_damaged_file_of_the_only_database_that_can_be_tried_is_not_reported() {
        failures.put("postgres", error("58P01", "md.c"));
        failures.put("app", error("3D000", "postinit.c"));
        failures.put("template1", error("55000", "postinit.c"));
        pass(60);
        assertThat(check.issues()).isEmpty();

        failures.put("template1", error("58P01", "md.c"));
        pass(30);
        assertThat(check.issues())
                .extracting(HealthIssue::condition)
                .containsExactly(HealthCondition.CATALOG_UNREADABLE);
    }

    @Test
    void repeated_shortages_are_always_reported_but_are_a_defect_once_in_ten_minutes() {
        int defects = 0;
        for (int storm = 0; storm < 8; storm++) {
            failEverywhere("53200", "mcxt.c");
            pass(50);
            assertThat(check.issues())
                    .extracting(HealthIssue::condition)
                    .containsExactly(HealthCondition.RESOURCES_EXHAUSTED);
            defects += check.defects().size();
            failures.clear();
            pass(10);
        }
        assertThat(defects).isEqualTo(1);
    }

    private void login(String database) throws SQLException {
        attempts.add(database);
        SQLException failure = failures.get(database);
        if (failure != null) {
            throw failure;
        }
    }

    private void failEverywhere(String state, String file) {
        DATABASES.forEach(database -> failures.put(database, error(state, file)));
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            now += Duration.ofSeconds(1).toNanos();
            check.poll();
        }
    }

    private static PSQLException error(String state, String file) {
        return new PSQLException(new ServerErrorMessage("SFATAL\0C" + state + "\0Mno\0F" + file + "\0"));
    }
}
