package io.quorate.client.apply;

import static io.quorate.client.FakeClusterService.failing;
import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.grpc.Status;
import io.quorate.client.FakeAgent;
import io.quorate.client.FakeClusterService;
import io.quorate.client.NodeAnswers;
import io.quorate.client.SettingsVersions;
import io.quorate.client.Statuses;
import io.quorate.client.backup.BackupSettings;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.cli.ClusterctlRunner.Result;
import io.quorate.client.settings.SettingsDraft;
import io.quorate.proto.v1.ChangeMemberReply;
import io.quorate.proto.v1.ChangeMemberRequest;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.ChangeSettingsReply;
import io.quorate.proto.v1.ChangeSettingsRequest;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterSettings;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Durability;
import io.quorate.proto.v1.GetBackupsReply;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.Parameter;
import io.quorate.proto.v1.SettingsVersion;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ApplyCommandTest {
    private static final String LDAP = "host all all 10.0.0.0/8 ldap ldapserver=a ldapbindpasswd=";
    private static final String FILE = """
            parameters:
              work_mem: 64MB
              jit: off
            hba:
              - hostssl app app 10.0.1.0/24 scram-sha-256
            ident: []
            slots:
              walstream: {}
              changes: {database: app, plugin: pgoutput}
            backup:
              repository: /srv/backup
              full: '0 2 * * 0'
            policy:
              durability: strict
            members:
              n1: {priority: 60}
            """;

    private final FakeAgent agent = new FakeAgent();
    private volatile SettingsVersion stored = SettingsVersions.second();
    private volatile ClusterStatus status = atFakeAgent(Statuses.healthy().setFormatVersion(13));

    @TempDir
    Path directory;

    /** Makes the fake agent store the changes. It rejects the word "bad", and a preferred site without a member. */
    @BeforeEach
    void startCluster() {
        agent.service()
                .status(observer -> with(status).accept(observer))
                .settings(observer -> with(SettingsVersions.history().toBuilder()
                                .setVersions(1, stored)
                                .build())
                        .accept(observer))
                .check(observer -> with(report().build()).accept(observer))
                .backups(with(GetBackupsReply.getDefaultInstance()))
                .changed(observer ->
                        changeSettings(last(ChangeSettingsRequest.class)).accept(observer))
                .policy(observer ->
                        changePolicy(last(ChangePolicyRequest.class)).accept(observer))
                .memberChanged(observer ->
                        changeMember(last(ChangeMemberRequest.class)).accept(observer));
    }

    @AfterEach
    void close() {
        agent.close();
    }

    private ClusterStatus atFakeAgent(ClusterStatus.Builder cluster) {
        cluster.getMembersBuilderList()
                .forEach(member ->
                        member.getMemberBuilder().setApiAddress(agent.endpoint().toString()));
        return cluster.build();
    }

    private CheckNodeReply.Builder report() {
        CheckNodeReply.Builder reply = NodeAnswers.reply("n1");
        reply.getServerBuilder().setSettingsVersion(stored.getNumber());
        return reply;
    }

    private <T> T last(Class<T> type) {
        List<Object> commands = agent.service().commands();
        return type.cast(commands.getLast());
    }

    private FakeClusterService.Answer<ChangeSettingsReply> changeSettings(ChangeSettingsRequest request) {
        if (request.getAfter() != stored.getNumber()) {
            return failing(Status.FAILED_PRECONDITION.withDescription("the settings were changed concurrently"));
        }
        SettingsVersion next = SettingsVersion.newBuilder()
                .setNumber(request.getAfter() + 1)
                .addAllParameters(request.getParametersList())
                .addAllHbaLines(request.getHbaLinesList())
                .addAllIdentLines(request.getIdentLinesList())
                .addAllSlots(request.getSlotsList())
                .build();
        if (SettingsDraft.of(next).lines().toString().contains("bad")) {
            return failing(Status.INVALID_ARGUMENT.withDescription("rejected by the agent"));
        }
        if (!request.getDryRun()) {
            stored = next;
        }
        return with(ChangeSettingsReply.newBuilder().setVersion(next).build());
    }

    private FakeClusterService.Answer<ChangePolicyReply> changePolicy(ChangePolicyRequest request) {
        ClusterSettings.Builder next = status.getSettings().toBuilder();
        ChangePolicyReply.Builder reply = ChangePolicyReply.newBuilder();
        for (Parameter each : request.getAssignmentsList()) {
            String value = each.getValue();
            if (value.equals("bad")) {
                return failing(Status.INVALID_ARGUMENT.withDescription("rejected by the agent"));
            } else if (each.getName().equals("durability")) {
                next.setDurability(Durability.valueOf("DURABILITY_" + value.toUpperCase(Locale.ROOT)));
                reply.addAllWarnings(value.equals("async") ? List.of("a failover can lose writes") : List.of());
            } else if (each.getName().equals("preferred_site")) {
                if (!hasSite(status, value)) {
                    return failing(Status.FAILED_PRECONDITION.withDescription("no member is in that site"));
                }
                next.setPreferredSite(value);
            }
        }
        reply.getBeforeBuilder().setNumber(status.getActivePolicy()).setSettings(status.getSettings());
        reply.getVersionBuilder().setNumber(status.getActivePolicy() + 1).setSettings(next);
        if (!request.getDryRun()) {
            status = status.toBuilder()
                    .setSettings(next)
                    .setActivePolicy(status.getActivePolicy() + 1)
                    .build();
        }
        return with(reply.build());
    }

    private FakeClusterService.Answer<ChangeMemberReply> changeMember(ChangeMemberRequest request) {
        assertThat(request.hasMaintenance()).isFalse();
        ClusterStatus.Builder next = status.toBuilder();
        Member.Builder member =
                next.getMembersBuilder(request.getNode().charAt(1) - '1').getMemberBuilder();
        member.setPriority(request.hasPriority() ? request.getPriority() : member.getPriority())
                .setSite(request.hasSite() ? request.getSite() : member.getSite());
        String preferred = status.getSettings().getPreferredSite();
        if (!preferred.isEmpty() && !hasSite(next.build(), preferred)) {
            return failing(Status.FAILED_PRECONDITION.withDescription("no member is in that site"));
        }
        if (!request.getDryRun()) {
            status = next.build();
        }
        return with(ChangeMemberReply.newBuilder().setMember(member).build());
    }

    private static boolean hasSite(ClusterStatus cluster, String site) {
        return cluster.getMembersList().stream()
                .anyMatch(member -> member.getMember().getSite().equals(site));
    }

    private ClusterctlRunner clusterctl() {
        return new ClusterctlRunner().endpoints(agent.endpoint());
    }

    private Result apply(String file, String... options) {
        return clusterctl()
                .input(file)
                .run(Stream.concat(Stream.of("apply", "-"), Stream.of(options)).toArray(String[]::new));
    }

    private void applied(String file) {
        Result result = apply(file, "--yes", "--accept-loss");
        assertThat(result.status()).as(file + result.err()).isZero();
    }

    private String export() {
        return clusterctl().run("apply", "--export").out();
    }

    private Map<String, String> parameters() {
        return SettingsDraft.of(stored).parameters();
    }

    private void assertNoChange(String file) {
        int sent = agent.service().commands().size();
        Result result = apply(file);
        assertThat(result.out()).as(file + result.err()).startsWith("nothing to change");
        assertThat(agent.service().commands()).hasSize(sent);
    }

    @Test
    void a_dry_run_reports_drift_and_a_second_run_changes_nothing() {
        Result dryRun = apply(FILE, "--dry-run");

        assertThat(dryRun.status()).as(dryRun.err()).isEqualTo(7);
        assertThat(dryRun.out())
                .contains(
                        "+ jit = 'off'",
                        "- max_connections = '200'",
                        "+ policy durability = 'strict'",
                        "+ member n1 priority = '60'");
        assertThat(apply(FILE, "--dry-run", "--output", "json").out())
                .containsIgnoringWhitespaces("\"changed\": false, \"drift\": true");
        assertThat(stored).isEqualTo(SettingsVersions.second());

        assertThat(apply(FILE, "--output", "json").out())
                .containsIgnoringWhitespaces("\"changed\": true, \"drift\": false");

        assertThat(parameters())
                .contains(
                        entry("backup.stanza", "demo"),
                        entry("archive_mode", "on"),
                        entry("archive_timeout", "60s"),
                        entry("backup.full", "0 2 * * 0"));
        assertThat(SettingsDraft.of(stored).slots())
                .containsExactly(entry("changes", "app:pgoutput"), entry("walstream", ""));
        assertThat(apply(FILE, "--dry-run").status()).isZero();
        assertNoChange(FILE);
        assertNoChange(export());
        assertNoChange(clusterctl().run("apply", "--export", "--output", "json").out());
    }

    @Test
    void an_absent_section_stays_and_an_empty_one_is_cleared() {
        applied("hba: []");

        assertThat(stored)
                .isEqualTo(SettingsVersions.second().toBuilder()
                        .setNumber(3)
                        .clearHbaLines()
                        .clearRequestedBy()
                        .clearChangedAtMs()
                        .build());
    }

    @ParameterizedTest
    @ValueSource(strings = {"on", "off", "0600", "1e3", "010", "", "null", "~", "1.10", "12:30", "2027-01-04", "1 GB"})
    void a_scalar_is_stored_as_typed(String value) {
        applied("parameters:\n  DateStyle: " + value + "\n");

        assertThat(parameters()).containsExactly(entry("datestyle", value));
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void a_file_may_have_a_byte_order_mark_crlf_tabs_and_aliases(String charset) throws IOException {
        Path file = directory.resolve("cluster.yaml");
        Files.writeString(
                file,
                "\uFEFF---\r\nparameters:\r\n  a.b: &x größe\r\n  a.c:\t*x\t# note\r\n",
                Charset.forName(charset));

        Result result = clusterctl().run("apply", file.toString());

        assertThat(parameters()).as(result.err()).containsExactly(entry("a.b", "größe"), entry("a.c", "größe"));
    }

    @Test
    void latin_1_is_accepted_only_in_comments() throws IOException {
        Path file = directory.resolve("cluster.yaml");
        Files.writeString(file, "# größe\nparameters:\n  a.b: größe\n", StandardCharsets.ISO_8859_1);

        assertThat(clusterctl().run("apply", file.toString()).err())
                .contains("cluster.yaml, line 3: the text is not valid UTF-8");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            parameters:/  jit: on/  JIT: off                  | 3: "jit" is already set in line 2
            parameters:/\\tjit: on                             | 2: invalid YAML
            hba: []/---/ident: []                             | 3: a second YAML document
            hba: []/paramters: {}                             | 2: unknown name "paramters"
            ident: []/hba:                                    | 2: invalid value for hba: expected lines
            `# nothing`                                       | 1: no section found
            parameters:/  a.b: !vault x                       | 2: YAML tags
            parameters: &a/  <<: *a                           | 2: merge keys
            parameters: &a/  b: *a                            | 2: invalid value for b
            parameters:/  backup.keep: 2                      | 2: backup.keep cannot be set in parameters
            parameters:/  a.key: (hidden)                     | 2: the cluster stores no value for a.key
            hba:/- host a b c ldap ldapbindpasswd=(hidden)    | 2: the cluster stores no value for hba
            backup: {keep: 2}/parameters:/  archive_mode: off | 3: archive_mode conflicts
            backup:/  take_over: on                           | 2: unknown name "take_over"
            slots:/  a: {database: app}                       | 2: invalid slot a
            members:/  n9: {priority: 1}                      | 2: unknown member "n9"
            members:/  n1:/    priority: 101                  | 3: invalid value "101" for priority
            members:/  n1:/    maintenance: on                | 3: a file cannot set maintenance mode
            policy:/  paused: on                              | 2: unknown policy setting "paused"
            parameters:/  a: 1/  b: bad/  c: 1/hba: [x]       | 3: rejected by the agent
            hba:/- a/- b/- bad/- c/parameters: {a: 1}         | 4: rejected by the agent
            backup:/  stanza: a/  keep: bad/  full: x         | 3: rejected by the agent
            hba: []/policy:/  lease:/    margin: bad          | 4: rejected by the agent
            """)
    void an_error_names_the_line_and_nothing_is_changed(String lines, String message) {
        Result result = apply(lines.replace('/', '\n').replace("\\t", "\t"), "--yes");

        assertThat(result.err()).contains("standard input, line " + message);
        assertThat(result.status()).isEqualTo(2);
        assertThat(stored).isEqualTo(SettingsVersions.second());
    }

    @Test
    void a_syntax_error_points_to_a_no_break_space() {
        assertThat(apply(FILE.replace(": 64MB", ":\u00A064MB")).err()).contains("line 2 has a no-break space");
    }

    @Test
    void a_file_that_is_too_large_is_rejected() {
        assertThat(apply("#".repeat(ClusterFile.MAX_SIZE + 1)).err()).contains("expected at most 256 kB");
    }

    @Test
    void parameters_leave_backups_dumps_and_the_mark_of_a_restore_alone() {
        applied(FILE);
        clusterctl().run("settings", "set", "dump.directory=/dumps", "repository.keep_inherited=demo");
        Map<String, String> expected = new TreeMap<>(parameters());
        expected.keySet().removeAll(Set.of("jit", "work_mem"));

        assertThat(apply("parameters: {}").status()).isZero();

        assertThat(parameters()).isEqualTo(expected).containsKeys("dump.directory", "archive_command");
        assertThat(export()).startsWith("parameters: {}\n");
    }

    @Test
    void an_archive_command_that_was_set_by_hand_is_drift_unless_the_file_lists_it() {
        applied(FILE);
        Map<String, String> intended = parameters();
        clusterctl().run("settings", "set", "archive_command=/bin/true", "archive_mode=off");

        assertNoChange(export());
        assertThat(apply(FILE, "--dry-run").status()).isEqualTo(7);
        applied(FILE);
        assertThat(parameters()).isEqualTo(intended);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "slots: {}",
                "backup: {}",
                "backup: {stanza: dmeo}",
                "backup: {repository: }",
                "backup: {keep: 1}"
            })
    void a_loss_needs_accept_loss(String section) {
        applied(FILE);
        applied("backup: {keep: 9}");
        assertThat(apply("backup: {keep: 10}").status()).isZero();
        String before = export();

        Result refused = apply("hba: []\n" + section, "--yes");

        assertThat(refused.status()).isEqualTo(2);
        assertThat(refused.err()).contains("warning: ", "add --accept-loss");
        assertThat(export()).isEqualTo(before);
        assertThat(apply(section, "--accept-loss").status()).isZero();
        assertThat(export()).isNotEqualTo(before);
        assertNoChange(section);
    }

    @Test
    void a_weaker_policy_needs_yes() {
        String section = "policy: {durability: async}";

        Result refused = apply(section, "--accept-loss");

        assertThat(refused.status()).isEqualTo(2);
        assertThat(refused.err()).contains("warning: ", "add --yes");
        assertThat(apply(section, "--yes").status()).isZero();
        assertNoChange(section);
    }

    @Test
    void the_record_of_an_archive_is_no_drift() {
        applied("parameters: {jit: off}");
        String before = export();

        clusterctl().run("settings", "set", "archive.required=on");

        assertThat(export()).isEqualTo(before);
        assertNoChange(before);
    }

    @Test
    void a_second_run_changes_nothing_after_backups_with_an_own_archive_command_have_ended() {
        applied(FILE);
        clusterctl().run("settings", "set", "archive_command=/usr/local/bin/archive %p");

        applied("parameters: {}\nbackup: {}");

        assertNoChange("parameters: {}\nbackup: {}");
    }

    @Test
    void a_file_for_settings_edit_from_before_a_restore_keeps_the_inherited_backups() {
        applied(FILE);
        String file = String.join("\n", SettingsDraft.of(stored).lines());
        clusterctl().run("settings", "set", "repository.keep_inherited=demo");

        assertThat(clusterctl()
                        .input(file)
                        .run("settings", "edit", "--file", "-")
                        .status())
                .isZero();

        assertThat(parameters()).containsKey("repository.keep_inherited");
    }

    @Test
    void the_subscriptions_of_a_drill_do_not_start_without_a_confirmation() {
        clusterctl().run("settings", "set", "max_logical_replication_workers=0");

        assertThat(apply("parameters: {jit: off}").err()).contains("logical subscriptions", "add --accept-loss");

        assertThat(parameters()).containsEntry("max_logical_replication_workers", "0");
    }

    @Test
    void secrets_are_never_printed_and_a_masked_value_keeps_the_stored_one() {
        Result first = apply("parameters: {app.key: s3cret}\nhba: [" + LDAP + "s3cret1, " + LDAP + "s3cret2]");
        String export = export();

        applied(export.replace("hba:\n", "hba:\n  - local all all peer\n"));

        assertThat(first + export + apply("hba: []", "--dry-run") + apply("hba: [" + LDAP + "s3cret}"))
                .doesNotContain("s3cret");
        assertThat(parameters()).containsExactly(entry("app.key", "s3cret"));
        assertThat(stored.getHbaLinesList()).containsExactly("local all all peer", LDAP + "s3cret1", LDAP + "s3cret2");
    }

    @Test
    void a_concurrent_change_is_not_overwritten() {
        agent.service().changed(observer -> {
            FakeClusterService.Answer<ChangeSettingsReply> answer = changeSettings(last(ChangeSettingsRequest.class));
            stored = SettingsVersions.second().toBuilder().setNumber(3).build();
            answer.accept(observer);
        });

        Result result = apply(FILE);

        assertThat(result.status()).isEqualTo(1);
        assertThat(result.err()).contains("changed concurrently");
        assertThat(result.out()).startsWith("the file was not applied");
        assertThat(parameters()).doesNotContainKey("jit");
    }

    @Test
    void a_preferred_site_waits_for_the_sites_of_the_members() {
        String policy = "policy: {preferred_site: east}\n";
        assertThat(apply(policy + "hba: []").err()).contains("line 1: no member is in that site");
        assertThat(apply(policy + "hba: []\nmembers: {n1: {site: west}}").err())
                .contains("line 1: no member is in that site");
        assertThat(stored).isEqualTo(SettingsVersions.second());

        applied(policy + "members: {n1: {site: east}}");

        assertThat(status.getSettings().getPreferredSite()).isEqualTo("east");
    }

    @Test
    void the_last_member_leaves_the_preferred_site_after_the_policy_has_changed() {
        applied("policy: {preferred_site: east}\nmembers: {n1: {site: east}, n2: {site: east}}");
        String members = "members: {n1: {site: west}, n2: {site: west}}\n";

        applied(members + "policy: {preferred_site: west}");

        assertNoChange(members + "policy: {preferred_site: west}");
        Result impossible = apply(members.replace("west", "north"));
        assertThat(impossible.status()).isEqualTo(1);
        assertThat(impossible.err()).contains("no member is in that site");
        assertThat(impossible.out()).contains("+ member n1").doesNotContain("member n2");
    }

    @Test
    void an_export_applies_to_a_cluster_with_an_earlier_format() {
        status = status.toBuilder().setFormatVersion(6).build();

        assertNoChange(export());
    }

    @Test
    void a_pending_restart_is_reported_and_left_to_the_operator() {
        agent.service().check(observer -> {
            CheckNodeReply.Builder reply = report();
            reply.getServerBuilder()
                    .addPendingRestartsBuilder()
                    .setParameter("max_connections")
                    .setRunning("200")
                    .setConfigured("300");
            with(reply.build()).accept(observer);
        });

        assertThat(apply("parameters: {max_connections: 300}").err())
                .contains(" needs a restart for max_connections 200 -> 300");
        assertThat(agent.service().commands()).allMatch(ChangeSettingsRequest.class::isInstance);
    }

    @Test
    void an_answer_without_a_majority_is_not_exported() {
        status = atFakeAgent(Statuses.partial());

        Result result = clusterctl().run("apply", "--export");

        assertThat(result.status()).isEqualTo(3);
        assertThat(result.out()).isEmpty();
    }

    @Test
    void any_export_recreates_its_settings_and_then_changes_nothing() {
        Random random = new Random(1);
        for (int run = 0; run < 60; run++) {
            SettingsDraft draft = SettingsDraft.of(SettingsVersions.first())
                    .with("search_path=" + text(random))
                    .with("log_line_prefix=" + text(random))
                    .withHba("host " + text(random))
                    .withIdent("map " + text(random))
                    .withSlot("s" + run + ":d" + text(random) + ":pgoutput");
            if (random.nextBoolean()) {
                draft = new BackupSettings(draft).with(Map.of(BackupSettings.REPOSITORY, "/" + text(random)), "demo");
            }
            stored = SettingsVersion.newBuilder()
                    .setNumber(2)
                    .addAllParameters(draft.toParameters())
                    .addAllHbaLines(draft.hbaLines())
                    .addAllIdentLines(draft.identLines())
                    .addAllSlots(draft.toSlots())
                    .build();
            String export = export();
            assertNoChange(export);
            stored = SettingsVersions.second();

            applied(export);

            assertThat(SettingsDraft.of(stored)).isEqualTo(draft);
            assertThat(export()).isEqualTo(export);
        }
    }

    private static String text(Random random) {
        List<String> parts = List.of(
                "on",
                "null",
                "010",
                " ",
                ": ",
                " #",
                "'",
                "\"",
                "\\",
                "*",
                "&",
                "!",
                "%",
                "- ",
                "{",
                "]",
                ",",
                "é",
                "\uD83D\uDE00",
                "\u00A0",
                "<<",
                "x".repeat(90));
        return random.ints(random.nextInt(5), 0, parts.size())
                .mapToObj(parts::get)
                .collect(Collectors.joining());
    }

    @Test
    void a_damaged_file_is_accepted_or_rejected_with_its_line() {
        Random random = new Random(1);
        List<String> noise = List.of(
                ":", "\n", " ", "\t", "- ", "{", "[", "'", "\"\\U", "&a ", "*a", "!", "!!", "? ", "|", "%", "\0",
                "---\n", "\uD800", "");
        for (int run = 0; run < 400; run++) {
            StringBuilder file = new StringBuilder(FILE.replace("  durability: strict\n", "  eager_failover: off\n"));
            for (int edit = random.nextInt(3); edit >= 0; edit--) {
                int at = random.nextInt(file.length());
                file.replace(at, at + random.nextInt(4), noise.get(random.nextInt(noise.size())));
            }

            Result result = apply(file.toString(), "--dry-run");

            if (result.status() != 7) {
                assertThat(result.err()).as(file.toString()).containsPattern("standard input, line [1-9]");
            }
        }
    }
}
