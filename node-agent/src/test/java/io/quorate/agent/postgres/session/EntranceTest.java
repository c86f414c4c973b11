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

class EntranceTest {
    private static final EntryWay USUAL = new EntryWay("postgres", "postgres", false);
    private static final EntryWay OWN = new EntryWay("quorate_agent", "postgres", false);
    private static final EntryWay OTHER_DATABASE = new EntryWay("postgres", "app", false);
    private static final EntryWay OTHER_ROOM = new EntryWay("postgres", "postgres", true);
    private static final List<EntryWay> WAYS =
            EntryWay.all(List.of("postgres", "quorate_agent"), List.of("postgres", "app"));

    private final Problems problems = new Problems();
    private final Entrance entrance = new Entrance(WAYS, problems);
    private final List<EntryWay> tried = new ArrayList<>();

    @Test
    void the_first_way_that_is_open_is_taken_and_one_that_is_closed_for_the_same_reason_not_tried()
            throws SQLException {
        for (Map.Entry<String, EntryWay> refusal : Map.of(
                        "28000",
                        OWN,
                        "42501",
                        OWN,
                        "3D000",
                        OTHER_DATABASE,
                        "55000",
                        OTHER_DATABASE,
                        "53300",
                        OTHER_ROOM)
                .entrySet()) {
            tried.clear();

            new Entrance(WAYS, problems)
                    .enter(closed(USUAL, answer(refusal.getKey())))
                    .close();

            assertThat(tried).as(refusal.getKey()).containsExactly(USUAL, refusal.getValue());
            assertThat(problems.all())
                    .singleElement()
                    .asString()
                    .contains("refuses role postgres in database postgres: FATAL: no (SQLSTATE " + refusal.getKey());
        }
    }

    @Test
    void a_detour_is_remembered_and_the_usual_way_taken_back_when_it_is_closed() throws SQLException {
        entrance.enter(closed(USUAL, answer("28000"))).close();
        tried.clear();

        entrance.enter(way -> open(way)).close();
        assertThat(tried).containsExactly(OWN);

        entrance.enter(closed(OWN, answer("28000"))).close();
        assertThat(tried).containsExactly(OWN, OWN, USUAL);
        assertThat(problems.all()).isEmpty();
    }

    @Test
    void silence_behind_one_door_is_silence_whatever_was_said_at_another() {
        SQLException silence = new PSQLException("no answer", PSQLState.CONNECTION_FAILURE);

        assertThatThrownBy(() -> entrance.enter(way -> {
                    tried.add(way);
                    throw way.isWalsender() ? silence : refusal("53300");
                }))
                .isSameAs(silence);

        assertThat(tried).containsExactly(USUAL, OTHER_ROOM);
    }

    @Test
    void where_all_are_closed_the_answer_at_the_usual_one_is_told() {
        assertThatThrownBy(() -> entrance.enter(way -> {
                    throw refusal(way.equals(USUAL) ? "28000" : "XX000");
                }))
                .isInstanceOf(RefusedByServer.class)
                .hasMessage("FATAL: no (SQLSTATE 28000)");

        assertThat(problems.all()).singleElement().asString().contains("no new session", "ALTER ROLE postgres");
    }

    @Test
    void a_server_that_starts_stops_or_gives_up_a_statement_refuses_nobody() {
        for (String state : List.of("57P03", "57P01", "57014")) {
            assertThat(RefusedByServer.in(answer(state))).as(state).isEmpty();
        }
        assertThat(RefusedByServer.in(new PSQLException("no answer", PSQLState.CONNECTION_FAILURE)))
                .isEmpty();
    }

    private Entrance.Door closed(EntryWay closed, SQLException answer) {
        return way -> {
            if (way.equals(closed)) {
                tried.add(way);
                throw RefusedByServer.in(answer).orElseThrow();
            }
            return open(way);
        };
    }

    private ServerSession open(EntryWay way) {
        tried.add(way);
        Connection connection = (Connection) Proxy.newProxyInstance(
                EntranceTest.class.getClassLoader(),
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
