package io.quorate.agent.postgres.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.postgres.datadir.Problems;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.postgresql.util.PSQLException;
import org.postgresql.util.PSQLState;
import org.postgresql.util.ServerErrorMessage;

class LoginFallbackTest {
    private static final LoginMethod DEFAULT = new LoginMethod("postgres", "postgres", false);
    private static final LoginMethod OWN = new LoginMethod("quorate_agent", "postgres", false);
    private static final LoginMethod OTHER_DATABASE = new LoginMethod("postgres", "app", false);
    private static final LoginMethod WAL_SENDER = new LoginMethod("postgres", "postgres", true);
    private static final List<LoginMethod> WAYS =
            LoginMethod.all(List.of("postgres", "quorate_agent"), List.of("postgres", "app"));

    private final Problems problems = new Problems();
    private final LoginFallback entrance = new LoginFallback(WAYS, problems);
    private final List<LoginMethod> tried = new ArrayList<>();

    @Test
    void uses_the_first_working_login_method_and_skips_those_with_the_same_problem() throws SQLException {
        for (Map.Entry<String, LoginMethod> refusal : Map.of(
                        "28000",
                        OWN,
                        "42501",
                        OWN,
                        "3D000",
                        OTHER_DATABASE,
                        "55000",
                        OTHER_DATABASE,
                        "53300",
                        WAL_SENDER)
                .entrySet()) {
            tried.clear();

            new LoginFallback(WAYS, problems)
                    .connect(closed(DEFAULT, answer(refusal.getKey())))
                    .close();

            assertThat(tried).as(refusal.getKey()).containsExactly(DEFAULT, refusal.getValue());
            assertThat(problems.all())
                    .singleElement()
                    .asString()
                    .contains("rejects connections of role postgres to database postgres: FATAL: no (SQLSTATE "
                            + refusal.getKey());
        }
    }

    @Test
    void remembers_a_fallback_login_and_returns_to_the_default_when_it_fails() throws SQLException {
        entrance.connect(closed(DEFAULT, answer("28000"))).close();
        tried.clear();

        entrance.connect(way -> open(way)).close();
        assertThat(tried).containsExactly(OWN);

        entrance.connect(closed(OWN, answer("28000"))).close();
        assertThat(tried).containsExactly(OWN, OWN, DEFAULT);
        assertThat(problems.all()).isEmpty();
    }

    @Test
    void no_response_to_one_login_method_is_reported_even_if_another_was_refused() {
        SQLException noResponse = new PSQLException("no answer", PSQLState.CONNECTION_FAILURE);

        assertThatThrownBy(() -> entrance.connect(way -> {
                    tried.add(way);
                    throw way.isWalsender() ? noResponse : refusal("53300");
                }))
                .isSameAs(noResponse);

        assertThat(tried).containsExactly(DEFAULT, WAL_SENDER);
    }

    @Test
    void reports_the_error_of_the_default_login_if_all_are_refused() {
        assertThatThrownBy(() -> entrance.connect(way -> {
                    throw refusal(way.equals(DEFAULT) ? "28000" : "XX000");
                }))
                .isInstanceOf(RefusedByServer.class)
                .hasMessage("FATAL: no (SQLSTATE 28000)");

        assertThat(problems.all())
                .singleElement()
                .asString()
                .contains("cannot open new sessions", "ALTER ROLE postgres");
    }

    @Test
    void startup_shutdown_and_statement_cancellation_are_not_refusals() {
        for (String state : List.of("57P03", "57P01", "57014")) {
            assertThat(RefusedByServer.in(answer(state))).as(state).isEmpty();
        }
        assertThat(RefusedByServer.in(new PSQLException("no answer", PSQLState.CONNECTION_FAILURE)))
                .isEmpty();
    }

    private LoginFallback.Connector closed(LoginMethod closed, SQLException answer) {
        return way -> {
            if (way.equals(closed)) {
                tried.add(way);
                throw RefusedByServer.in(answer).orElseThrow();
            }
            return open(way);
        };
    }

    private ServerSession open(LoginMethod way) {
        tried.add(way);
        Connection connection = (Connection) Proxy.newProxyInstance(
                LoginFallbackTest.class.getClassLoader(),
                new Class<?>[] {Connection.class},
                (proxy, method, arguments) -> null);
        return new ServerSession(connection, true);
    }

    private static RefusedByServer refusal(String state) {
        return RefusedByServer.in(answer(state)).orElseThrow();
    }

    private static SQLException answer(String state) {
        return new PSQLException(new ServerErrorMessage("SFATAL\0C" + state + "\0Mno\0\0"));
    }
}
