package io.quorate.agent.postgres.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.ResponseTimeouts;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Observes real servers whose health query is late, because a function that it calls computes or sleeps until the test lets it return. */
@Timeout(300)
@Tag("degradation")
class SlowServerIT {
    private static final String DELAYING_FUNCTION = """
            CREATE FUNCTION pg_catalog.pg_is_in_recovery() RETURNS boolean VOLATILE LANGUAGE plpgsql AS $$
            DECLARE
              giving_up timestamptz := clock_timestamp() + interval '1 minute';
            BEGIN
              WHILE EXISTS (SELECT FROM public.delay) AND clock_timestamp() < giving_up LOOP
                PERFORM pg_sleep(seconds) FROM public.delay;
              END LOOP;
              RETURN pg_catalog.is_really_in_recovery();
            END $$""";

    private static final String MONITORING_BACKEND =
            "SELECT pid::text FROM pg_stat_activity WHERE query LIKE 'WITH auxiliary AS %'";

    private final List<Long> stopped = new ArrayList<>();
    private TestServers servers;
    private TestServer primary;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        primary = servers.node(0);
        servers.makePrimary(primary);
        primary.execute("CREATE TABLE delay (seconds float); GRANT SELECT ON delay TO PUBLIC");
        primary.execute("ALTER FUNCTION pg_is_in_recovery() RENAME TO is_really_in_recovery;" + DELAYING_FUNCTION);
        assertThat(primary.observe().process()).isEqualTo(ServerProcess.PRIMARY);
    }

    @AfterEach
    void remove() throws IOException {
        stopped.stream().filter(StandInServer::isLiving).forEach(pid -> StandInServer.signal("-CONT", pid));
        servers.close();
    }

    @Test
    void busy_servers_keep_their_roles_and_their_monitoring_sessions() {
        TestServer standby = servers.node(1);
        servers.makeStandby(standby, primary);
        assertThat(primary.observe().process()).isEqualTo(ServerProcess.PRIMARY);
        computeInHealthQuery();

        ServerObservation slow = await(primary, ServerProcess.SLOW_PRIMARY);
        List<String> backend = primary.query(MONITORING_BACKEND);
        assertThat(await(standby, ServerProcess.SLOW_STANDBY).receiver().isStreaming())
                .isTrue();
        assertThat(slow.admitsClients()).isTrue();
        assertThat(slow.replication()).isEqualTo(Replication.NONE);
        assertThat(primary.server().poll().process()).isEqualTo(ServerProcess.SLOW_PRIMARY);
        assertThat(primary.server().remarks().notes()).anyMatch(note -> note.code() == ProblemCode.POSTGRES_SLOW);

        primary.execute("DELETE FROM delay");

        await(primary, ServerProcess.PRIMARY);
        await(standby, ServerProcess.IN_RECOVERY);
        assertThat(primary.query(MONITORING_BACKEND)).hasSize(1).isEqualTo(backend);
    }

    @Test
    void an_observation_after_an_operation_never_returns_the_answer_to_an_earlier_query() {
        computeInHealthQuery();
        await(primary, ServerProcess.SLOW_PRIMARY);
        primary.execute("DELETE FROM delay");
        servers.await(
                () -> primary.query(MONITORING_BACKEND + " AND state = 'active'")
                        .isEmpty(),
                () -> "the query has returned");

        computeInHealthQuery();

        assertThat(primary.server().observe().process()).isNotEqualTo(ServerProcess.PRIMARY);
    }

    @Tag("slow")
    @Test
    void a_restarted_agent_recognizes_a_busy_primary_but_not_once_its_postmaster_is_stopped() {
        computeInHealthQuery();
        primary.restartAgent();

        assertThat(await(primary, ServerProcess.SLOW_PRIMARY).admitsClients()).isTrue();

        stop(primary.processes().postmaster().orElseThrow());
        assertThat(primary.server().poll().process()).isEqualTo(ServerProcess.UNRESPONSIVE);
    }

    @Tag("slow")
    @Test
    void a_server_that_neither_answers_nor_works_is_unresponsive() {
        primary.execute("INSERT INTO delay VALUES (30)");

        assertThat(await(primary, ServerProcess.UNRESPONSIVE).position()).isEmpty();
    }

    @Tag("slow")
    @Test
    void the_unresponsive_timeout_does_not_start_again_when_the_session_is_given_up() {
        primary.restartAgent(new ResponseTimeouts(Duration.ofSeconds(8), Duration.ofMinutes(5)));
        await(primary, ServerProcess.PRIMARY);
        stop(primary.processes().postmaster().orElseThrow());

        await(primary, ServerProcess.UNRESPONSIVE);

        assertThat(primary.server().poll().process()).isEqualTo(ServerProcess.UNRESPONSIVE);
    }

    @Tag("slow")
    @Test
    void a_stopped_monitoring_backend_is_replaced() {
        primary.query(MONITORING_BACKEND).forEach(pid -> stop(Long.parseLong(pid)));
        assertThat(stopped).isNotEmpty();

        await(primary, ServerProcess.PRIMARY);
    }

    private void computeInHealthQuery() {
        primary.execute("INSERT INTO delay VALUES (0)");
    }

    private void stop(long pid) {
        StandInServer.stop(pid);
        stopped.add(pid);
    }

    private ServerObservation await(TestServer node, ServerProcess expected) {
        ServerObservation[] seen = {node.server().poll()};
        servers.await(
                () -> {
                    if (seen[0].process() != expected) {
                        seen[0] = node.server().poll();
                    }
                    return seen[0].process() == expected;
                },
                () -> "expected " + expected + ", observed " + seen[0]);
        return seen[0];
    }
}
