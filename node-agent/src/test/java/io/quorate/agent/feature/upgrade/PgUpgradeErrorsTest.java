package io.quorate.agent.feature.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.SmallHeap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PgUpgradeErrorsTest {
    @TempDir
    private Path directory;

    private List<String> after(String log) throws IOException {
        String output = "Restoring database schemas in the new cluster\n*failure*\n\nConsult the last few lines of \""
                + log + "\" for\nthe probable cause of the failure.\nFailure, exiting\n";
        return PgUpgradeErrors.of(new ProgramRun(1, output, false, true), directory);
    }

    @Test
    void the_end_of_the_pg_upgrade_log_is_reported_because_the_file_is_removed() throws IOException {
        Path logs = Files.createDirectories(directory.resolve("pg_upgrade_output.d/20260101T000000.000/log"));
        Path log = logs.resolve("pg_upgrade_dump_5.log");
        Files.writeString(log, "earlier\n".repeat(1000) + "pg_restore: error: out of shared memory\n");

        assertThat(after(log.toString()))
                .hasSize(2)
                .last()
                .asString()
                .startsWith("pg_upgrade_dump_5.log ends with: earlier | ")
                .endsWith(" | pg_restore: error: out of shared memory")
                .hasSizeLessThan(200);
    }

    @Test
    void a_log_in_the_working_directory_is_found_and_passwords_are_not_reported() throws IOException {
        Files.writeString(
                directory.resolve("pg_upgrade_utility.log"), "ALTER ROLE a PASSWORD 'SCRAM-SHA-256$x';\nERROR:  no\n");

        assertThat(after("pg_upgrade_utility.log")).last().isEqualTo("pg_upgrade_utility.log ends with: ERROR:  no");
        assertThat(after("gone.log")).hasSize(1);
    }

    @Test
    void a_list_of_affected_objects_may_be_larger_than_the_heap() throws Exception {
        Path output = Files.createDirectory(directory.resolve("pg_upgrade_output.d"));
        Files.writeString(output.resolve("tables_using_reg.txt"), "  public.orders.handler\n".repeat(800_000));

        assertThat(SmallHeap.run(Report.class, directory.toString()))
                .contains("tables_using_reg.txt: public.orders.handler");
    }

    static final class Report {
        private Report() {}

        public static void main(String[] arguments) throws IOException {
            System.out.println(
                    PgUpgradeErrors.of(new ProgramRun(1, "Failure, exiting", false, true), Path.of(arguments[0])));
        }
    }
}
