package io.quorate.client.settings;

import static io.quorate.client.FakeClusterService.failing;
import static io.quorate.client.FakeClusterService.with;
import static java.util.concurrent.CompletableFuture.delayedExecutor;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.quorate.client.FakeAgent;
import io.quorate.client.NodeAnswers;
import io.quorate.client.SettingsVersions;
import io.quorate.client.Statuses;
import io.quorate.client.backup.BackupSettings;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.invocation.ExitCode;
import io.quorate.common.SecretMask;
import io.quorate.proto.v1.ChangeSettingsReply;
import io.quorate.proto.v1.ChangeSettingsRequest;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.GetBackupsReply;
import io.quorate.proto.v1.SettingsVersion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SettingsCommandsTest {
    private final FakeAgent agent = new FakeAgent();

    @BeforeEach
    void healthy() {
        CheckNodeReply.Builder reply = NodeAnswers.reply("n1");
        reply.getServerBuilder().setSettingsVersion(3);
        agent.service()
                .status(with(Statuses.healthy().build()))
                .settings(with(SettingsVersions.history()))
                .check(with(reply.build()))
                .changed(with(ChangeSettingsReply.newBuilder()
                        .setVersion(SettingsVersions.second().toBuilder().setNumber(3))
                        .addNotes("n3 could not validate the settings now")
                        .build()));
    }

    @AfterEach
    void close() {
        agent.close();
    }

    private ClusterctlRunner.Result run(String... arguments) {
        return new ClusterctlRunner().endpoints(agent.endpoint()).run(arguments);
    }

    private ChangeSettingsRequest sent() {
        return (ChangeSettingsRequest) agent.service().commands().get(0);
    }

    @Tag("lengthy")
    @ParameterizedTest
    @ValueSource(strings = {"settings set work_mem=1MB --dry-run", "backup setup --repository /mnt/backups --dry-run"})
    void a_change_waits_for_an_agent_that_is_too_busy_for_a_query(String command) {
        CompletableFuture<Void> idle = CompletableFuture.runAsync(() -> {}, delayedExecutor(5, TimeUnit.SECONDS));
        agent.service().status(observer -> {
            idle.join();
            observer.onNext(Statuses.healthy().build());
            observer.onCompleted();
        });

        ClusterctlRunner.Result result = run(command.split(" ", -1));

        assertThat(agent.service().commands()).as(result.err()).hasSize(1);
    }

    @Test
    void a_query_that_times_out_names_the_silent_agent() {
        agent.service().settings(observer -> {});

        assertThat(run("settings", "history").err()).contains(agent.endpoint() + ": ");
    }

    @Test
    void a_file_without_backup_settings_keeps_the_stored_ones() {
        SettingsDraft backups = BackupSettings.of(SettingsVersions.first())
                .with(Map.of(BackupSettings.REPOSITORY, "/mnt/backups", "dump.directory", "/mnt/dumps"), "demo");
        agent.service()
                .settings(with(SettingsVersions.history().toBuilder()
                        .setVersions(
                                1, SettingsVersion.newBuilder().setNumber(2).addAllParameters(backups.toParameters()))
                        .build()));

        ClusterctlRunner.Result result = new ClusterctlRunner()
                .endpoints(agent.endpoint())
                .input("jit = off\n")
                .run("settings", "edit", "--file", "-");

        assertThat(result.err()).doesNotContain("warning");
        assertThat(sent().getParametersList())
                .isEqualTo(backups.without("work_mem").with("jit=off").toParameters());
    }

    @Test
    void set_changes_only_the_given_settings() {
        ClusterctlRunner.Result result = run(
                "settings",
                "set",
                "work_mem=128MB",
                "--reset",
                "max_connections",
                "--add-hba",
                "host all all ::1/128 md5",
                "--add-ident",
                "staff bert bert",
                "--add-slot",
                "backup",
                "--remove-ident",
                "staff anna@EXAMPLE.COM anna");

        assertThat(result.out()).startsWith("""
                - max_connections = '200'
                - work_mem = '64MB'
                - ident staff anna@EXAMPLE.COM anna
                + work_mem = '128MB'
                + host all all ::1/128 md5
                + ident staff bert bert
                + slot backup
                version 3 is now in effect
                """);
        assertThat(result.err()).contains("n3 could not validate the settings");
        assertThat(result.status()).isZero();
        assertThat(sent().getAfter()).isEqualTo(2);
        assertThat(sent().getParametersList())
                .singleElement()
                .satisfies(parameter -> assertThat(parameter.getValue()).isEqualTo("128MB"));
        assertThat(sent().getHbaLinesCount()).isEqualTo(2);
        assertThat(sent().getIdentLinesList()).containsExactly("staff bert bert");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--verify", "--proof"})
    void both_names_of_the_option_set_the_verification_schedule(String option) {
        run("backup", "setup", "--repository", "/mnt/backups", option, "0 5 * * 6", "--dry-run");

        assertThat(sent().toString()).containsPattern("backup\\.proof\"\\s+value: \"0 5 \\* \\* 6\"");
    }

    @Test
    void both_names_of_the_verification_option_cannot_be_combined() {
        ClusterctlRunner.Result result = run("backup", "setup", "--verify", "0 5 * * 6", "--proof", "0 5 * * 0");

        assertThat(result.status()).isEqualTo(ExitCode.USAGE.number());
        assertThat(agent.service().commands()).isEmpty();
    }

    @Test
    void a_no_op_change_or_a_version_mismatch_is_not_sent() {
        assertThat(run("settings", "set", "work_mem=64MB").out()).contains("nothing to change");

        ClusterctlRunner.Result refused = run("settings", "set", "work_mem=1MB", "--if-version", "1");

        assertThat(refused.err()).contains("the current settings version is 2, not 1");
        assertThat(refused.status()).isEqualTo(ExitCode.REFUSED.number());
        assertThat(agent.service().commands()).isEmpty();
    }

    @Test
    void a_value_that_a_server_rejects_is_reported_with_the_reason() {
        agent.service().changed(failing(Status.INVALID_ARGUMENT.withDescription("invalid value (says n1)")));

        ClusterctlRunner.Result result = run("settings", "set", "work_mem=64XB");

        assertThat(result.err()).contains("invalid value (says n1)");
        assertThat(result.status()).isEqualTo(ExitCode.USAGE.number());
    }

    @Test
    void restore_applies_a_whole_earlier_version() {
        assertThat(run("settings", "restore", "1", "--dry-run").out()).contains("nothing was changed");

        assertThat(sent().getParametersList())
                .isEqualTo(SettingsVersions.first().getParametersList());
        assertThat(sent().getDryRun()).isTrue();
        assertThat(run("settings", "restore", "9").err())
                .contains("invalid value \"9\"", "expected one of the retained versions [1, 2]");
    }

    @Test
    void edit_records_what_the_editor_saved() {
        ClusterctlRunner.Result result = new ClusterctlRunner()
                .endpoints(agent.endpoint())
                .variable("EDITOR", "sed -i s/64MB/65MB/")
                .run("settings", "edit");

        assertThat(result.out()).startsWith("- work_mem = '64MB'\n+ work_mem = '65MB'\n");
        assertThat(sent().getHbaLinesCount()).isEqualTo(1);
        ClusterctlRunner.Result failed = new ClusterctlRunner()
                .endpoints(agent.endpoint())
                .variable("EDITOR", "false")
                .run("settings", "edit");
        assertThat(failed.err()).contains("'false' exited with code 1: nothing was changed");
    }

    @Test
    void values_in_a_file_must_be_valid_utf8(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("settings");
        Files.writeString(file, "# B\u00fcro\r\nwork_mem = 'B\u00fcro'\r\n", StandardCharsets.ISO_8859_1);
        ClusterctlRunner.Result refused = run("settings", "edit", "--file", file.toString());
        assertThat(refused.status()).isEqualTo(2);
        assertThat(refused.err()).contains("work_mem").contains("UTF-8");

        Files.writeString(file, "\uFEFFwork_mem = 'B\u00fcro'\r\n");
        assertThat(run("settings", "edit", "--file", file.toString(), "--accept-loss")
                        .out())
                .contains("+ work_mem = 'B\u00fcro'\n");
    }

    @Test
    void an_edited_file_with_an_error_is_kept() throws IOException {
        ClusterctlRunner.Result result = new ClusterctlRunner()
                .endpoints(agent.endpoint())
                .variable("EDITOR", "sed -i s/^work_mem.*/nonsense/")
                .run("settings", "edit");

        assertThat(result.status()).isEqualTo(2);
        Path kept = Path.of(result.err().replaceAll("(?s).*saved in ([^;]*);.*", "$1"));
        assertThat(kept).content().contains("\nnonsense\n");
        Files.delete(kept);
    }

    @Test
    void versions_are_compared_and_listed() {
        assertThat(run("settings", "diff").out())
                .isEqualTo(run("settings", "diff", "1", "2").out());
        assertThat(run("settings", "diff", "0", "1").out()).isEqualTo("+ work_mem = '16MB'\n");
        assertThat(run("settings", "history").out())
                .contains("max_connections, pg_hba.conf, pg_ident.conf, slots, work_mem");
        assertThat(run("settings", "show").out()).contains("version 2", "n1", "AFTER A RESTART");
        assertThat(run("-o", "json", "settings", "show").out()).contains("\"work_mem\": \"64MB\"");
    }

    private void enableBackups(String commandPrefix) {
        SettingsDraft draft = BackupSettings.of(SettingsVersions.second())
                .with(Map.of("backup.repository", "/srv/it's", "dump.directory", "/srv/dumps"), "demo");
        draft = draft.with(
                "archive_command=" + commandPrefix + draft.parameters().get("archive_command"));
        agent.service()
                .settings(with(SettingsVersions.history().toBuilder()
                        .setVersions(
                                1,
                                SettingsVersions.second().toBuilder()
                                        .clearParameters()
                                        .addAllParameters(draft.toParameters()))
                        .build()));
    }

    private ClusterctlRunner.Result atTerminal(String answer, String command) {
        return new ClusterctlRunner()
                .endpoints(agent.endpoint())
                .atTerminal(answer)
                .run(command.split(" ", -1));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "settings set --remove-slot changes --add-slot changes|drops replication slot changes",
                "backup setup --off|ends the scheduled backups",
                "backup dumps --off|ends the scheduled dumps",
                "settings set archive_mode=off|ends WAL archiving",
                "settings set --reset archive_command|ends WAL archiving",
                "settings set backup.stanza=other|may leave the backups without WAL",
                "settings set archive_library=basic_archive|leaves the backups without WAL"
            })
    void a_loss_that_an_argument_names_needs_a_confirmation_only_on_a_terminal(String command, String loss) {
        enableBackups("");
        agent.service().backups(with(GetBackupsReply.getDefaultInstance()));

        ClusterctlRunner.Result declined = atTerminal("n", command);
        assertThat(declined.err()).contains(loss, "[y/N]");
        assertThat(declined.status()).isEqualTo(ExitCode.REFUSED.number());
        assertThat(agent.service().commands()).isEmpty();

        assertThat(atTerminal("y", command).status()).isZero();
        for (ClusterctlRunner.Result result : List.of(
                run(command.split(" ", -1)),
                atTerminal("", command + " --yes"),
                atTerminal("", command + " --dry-run"))) {
            assertThat(result.err()).contains("warning: this change " + loss).doesNotContain("[y/N]");
            assertThat(result.status()).isZero();
        }
    }

    private void store(String lines) {
        SettingsDraft draft = SettingsDraft.parse(List.of(lines.split(";", -1)));
        agent.service()
                .backups(with(GetBackupsReply.getDefaultInstance()))
                .settings(with(SettingsVersions.history().toBuilder()
                        .setVersions(
                                1,
                                SettingsVersion.newBuilder()
                                        .setNumber(2)
                                        .addAllParameters(draft.toParameters())
                                        .addAllSlots(draft.toSlots()))
                        .build()));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            slot changes                           | settings edit --file FILE | jit = off       | drops replication slot changes
            slot changes                           | settings restore 1        | ''              | drops replication slot changes
            archive_mode=on;archive_command=upload | settings edit --file FILE | jit = off       | ends WAL archiving
            archive_library=basic_archive          | settings restore 0        | ''              | ends WAL archiving
            archive.required=on                    | settings edit --file FILE | archive_mode=no | ends WAL archiving
            backup.stanza=a                        | settings edit --file FILE | backup.stanza=b | moves the backups
            dump.directory=/a;dump.keep_monthly=24 | settings edit --file FILE | dump.directory=/a | may keep fewer dumps
            max_logical_replication_workers=0      | settings restore 1        | ''              | lets logical subscriptions start
            archive_command=upload                 | backup setup              | ''              | replaces an archive_command
            archive.required=on                    | backup setup              | ''              | replaces the archiver of a node
            """)
    void a_loss_that_no_argument_names_needs_accept_loss_in_a_script(
            String stored, String typed, String file, String loss, @TempDir Path directory) throws IOException {
        store(stored);
        String command = typed.replace(
                "FILE", Files.writeString(directory.resolve("file"), file).toString());

        for (ClusterctlRunner.Result result : List.of(
                run(command.split(" ", -1)),
                run((command + " --yes").split(" ", -1)),
                atTerminal("y", command + " --yes"))) {
            assertThat(result.err()).contains("this change " + loss, "add --accept-loss");
            assertThat(result.status()).isEqualTo(ExitCode.USAGE.number());
        }
        assertThat(atTerminal("n", command).status()).isEqualTo(ExitCode.REFUSED.number());
        assertThat(agent.service().commands()).isEmpty();

        for (ClusterctlRunner.Result result : List.of(
                atTerminal("y", command),
                atTerminal("", command + " --accept-loss"),
                run((command + " --accept-loss").split(" ", -1)),
                run((command + " --dry-run").split(" ", -1)))) {
            assertThat(result.err()).containsOnlyOnce("warning: this change " + loss);
            assertThat(result.status()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"settings restore 1", "settings edit --file -"})
    void a_file_or_an_earlier_version_keeps_the_record_of_an_archive(String command) {
        store("archive.required=on");

        ClusterctlRunner.Result result = new ClusterctlRunner()
                .endpoints(agent.endpoint())
                .input("jit = off")
                .run(command.split(" ", -1));

        assertThat(result.status()).as(result.err()).isZero();
        assertThat(sent().getParametersList()).anyMatch(each -> each.getName().equals("archive.required"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "backup setup --stanza other --accept-loss",
                "-o json backup setup --stanza other --accept-loss",
                "settings set archive_command=A=zq7"
            })
    void a_change_prints_no_secret_of_the_archive_command(String command) {
        enableBackups("upload zq7 %p;");
        agent.service().backups(with(GetBackupsReply.getDefaultInstance()));

        ClusterctlRunner.Result result = run(command.split(" ", -1));

        assertThat(result.out() + result.err())
                .contains("archive_command = 'upload (hidden)'")
                .doesNotContain("zq7");
    }

    @Test
    void a_masked_value_is_not_stored_and_the_generated_command_is_not_masked() {
        enableBackups("");
        String generated = new BackupLocation("demo", "/it's here", "/a.conf").archiveCommand();

        assertThat(run("settings", "set", "app.key=(hidden 1)").err()).contains("with the real value");
        assertThat(agent.service().commands()).isEmpty();
        assertThat(SecretMask.value("archive_command", generated)).isEqualTo(generated);
    }

    @ParameterizedTest
    @ValueSource(strings = {"settings set work_mem=1MB", "backup setup --keep 3", "backup setup --stanza other"})
    void a_change_without_a_loss_needs_no_confirmation(String command) {
        enableBackups("");
        agent.service().backups(with(GetBackupsReply.getDefaultInstance()));

        ClusterctlRunner.Result result = atTerminal("", command);

        assertThat(result.err()).doesNotContain("this change", "[y/N]");
        assertThat(result.status()).isZero();
    }
}
