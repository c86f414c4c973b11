package io.quorate.agent.postgres.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLTimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

class HostFaultTest {

    @ParameterizedTest
    @CsvSource({
        "58P01, dsm_impl.c, SHARED_MEMORY",
        "42501, dsm_impl.c, SHARED_MEMORY",
        "55000, dsa.c, SHARED_MEMORY",
        "XX000, pg_sema.c, SHARED_MEMORY",
        "58P01, relmapper.c, CATALOG",
        "XX000, relmapper.c, CATALOG",
        "42501, md.c, CATALOG",
        "53200, dsm_impl.c, RESOURCES",
        "53100, dsm_impl.c, RESOURCES",
        "53000, md.c, RESOURCES",
        "53200, mcxt.c, RESOURCES",
        "XX000, latch.c, RESOURCES"
    })
    void a_fault_of_the_host_is_not_attributed_to_a_role_a_database_or_a_setting(
            String state, String file, HostFault fault) {
        PSQLException error = error(state, file, "");
        RefusedByServer refusal = RefusedByServer.in(error).orElseThrow();

        assertThat(HostFault.of(error)).contains(fault);
        assertThat(HostFault.of(refusal)).contains(fault);
        assertThat(refusal.isForRole() || refusal.isForDatabase() || refusal.isForSession())
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "58P01, dfmgr.c",
        "58P01, pl_exec.c",
        "53300, proc.c",
        "53200, lock.c",
        "28000, auth.c",
        "28P01, auth.c",
        "42501, postinit.c",
        "55000, postinit.c",
        "57P03, postmaster.c",
        "XX000, relcache.c"
    })
    void a_setting_a_rule_or_a_full_server_is_no_fault_of_the_host(String state, String file) {
        assertThat(HostFault.of(error(state, file, ""))).isEmpty();
    }

    @Test
    void a_timeout_or_the_error_of_a_login_trigger_is_no_fault_of_the_host() {
        assertThat(HostFault.of(new SQLTimeoutException("late", "08001"))).isEmpty();
        assertThat(HostFault.of(error("53200", "pl_exec.c", "WPL/pgSQL function on_login()\0")))
                .isEmpty();
    }

    @Test
    void a_failed_fork_names_the_process_limit_and_not_max_connections() {
        RefusedByServer refusal = RefusedByServer.byShortage("could not fork new process for connection");

        assertThat(HostFault.of(refusal)).contains(HostFault.RESOURCES);
        assertThat(LoginProblem.lockedOut(new LoginMethod("postgres", "postgres", false), refusal))
                .contains("TasksMax")
                .doesNotContain("max_connections");
    }

    private static PSQLException error(String state, String file, String moreFields) {
        return new PSQLException(new ServerErrorMessage("SFATAL\0C" + state + "\0Mno\0F" + file + "\0" + moreFields));
    }
}
