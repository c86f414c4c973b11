package io.quorate.agent.postgres.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class NodeRolesTest {
    private static final int PASSWORD = 4;

    /** The query result when the roles need no repair. */
    private static final List<@Nullable String> CORRECT =
            Arrays.asList("t", "t", "f", "f", "stored", null, "t", "t", null, "t", "t", "f");

    private static NodeRoles roles(List<@Nullable String> row) {
        return NodeRoles.read(row.stream().map(Optional::ofNullable).toList());
    }

    private static NodeRoles with(int column, @Nullable String value) {
        List<@Nullable String> row = new ArrayList<>(CORRECT);
        row.set(column, value);
        return roles(row);
    }

    private static List<String> statements(NodeRoles roles) {
        return roles.repairs("admin", true, "").stream().map(Repair::statement).toList();
    }

    @Test
    void correct_roles_need_no_repair_and_report_no_problem() {
        assertThat(statements(roles(CORRECT))).isEmpty();
        assertThat(roles(CORRECT).problems("admin")).isEmpty();
    }

    @Test
    void each_attribute_that_blocks_a_standby_is_restored_and_named() {
        String attributes =
                "ALTER ROLE quorate_replication LOGIN REPLICATION VALID UNTIL 'infinity' CONNECTION LIMIT -1";
        assertThat(statements(with(0, "f"))).containsExactly(attributes);
        assertThat(statements(with(1, "f"))).containsExactly(attributes);
        assertThat(statements(with(2, "t"))).containsExactly(attributes);
        assertThat(statements(with(3, "t"))).containsExactly(attributes);
        assertThat(with(PASSWORD, null).repairs("admin", false, "SCRAM"))
                .containsExactly(new Repair("role quorate_replication (PASSWORD)", attributes + " PASSWORD 'SCRAM'"));
        assertThat(with(2, "t").repairs("admin", true, ""))
                .extracting(Repair::what)
                .containsExactly("role quorate_replication (VALID UNTIL)");
    }

    @Test
    void each_privilege_that_a_rewind_needs_is_granted_again() {
        assertThat(statements(with(6, "f")))
                .containsExactly("GRANT CONNECT ON DATABASE postgres TO quorate_replication");
        assertThat(statements(with(7, "f"))).containsExactly("GRANT USAGE ON SCHEMA pg_catalog TO quorate_replication");
        assertThat(statements(with(8, "pg_is_in_recovery();pg_read_binary_file(text)")))
                .containsExactly(
                        "GRANT EXECUTE ON FUNCTION pg_catalog.pg_is_in_recovery() TO quorate_replication",
                        "GRANT EXECUTE ON FUNCTION pg_catalog.pg_read_binary_file(text) TO quorate_replication");
        assertThat(statements(with(5, "ALTER ROLE quorate_replication RESET ALL")))
                .containsExactly("ALTER ROLE quorate_replication RESET ALL");
    }

    @Test
    void the_superuser_is_repaired_first() {
        List<@Nullable String> row = new ArrayList<>(CORRECT);
        row.set(1, "f");
        row.set(9, "f");
        row.set(10, "f");

        assertThat(roles(row).repairs("ad\"min", true, ""))
                .extracting(Repair::statement)
                .startsWith("ALTER ROLE \"ad\"\"min\" LOGIN SUPERUSER")
                .hasSize(2);
    }

    @Test
    void a_missing_role_is_created_and_problems_that_need_an_operator_are_reported() {
        NodeRoles nothing = roles(Arrays.asList(new @Nullable String[CORRECT.size()]));

        assertThat(nothing.repairs("admin", false, "SCRAM"))
                .extracting(Repair::statement)
                .containsExactly("CREATE ROLE quorate_replication LOGIN REPLICATION PASSWORD 'SCRAM'");
        assertThat(nothing.problems("admin"))
                .satisfiesExactly(
                        role -> assertThat(role).contains("role admin does not exist", "postgres.superuser"),
                        database -> assertThat(database).contains("database postgres does not exist"));
        assertThat(with(11, "t").problems("admin"))
                .singleElement()
                .asString()
                .contains("ALTER DATABASE postgres CONNECTION LIMIT -1");
    }
}
