package io.quorate.client.check;

import static io.quorate.client.NodeAnswers.disk;
import static io.quorate.client.NodeAnswers.reply;
import static io.quorate.client.NodeAnswers.slot;
import static io.quorate.client.check.Verdict.CRITICAL;
import static io.quorate.client.check.Verdict.OK;
import static io.quorate.client.check.Verdict.UNKNOWN;
import static io.quorate.client.check.Verdict.WARNING;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.NodeAnswer;
import io.quorate.client.NodeAnswers;
import io.quorate.client.Outcome;
import io.quorate.client.Statuses;
import io.quorate.client.check.Finding.Judgement;
import io.quorate.client.check.Limits.Limit;
import io.quorate.proto.v1.ArchiverFigures;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Durability;
import io.quorate.proto.v1.Lease;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.NodeState;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PauseState;
import io.quorate.proto.v1.RaftFigures;
import io.quorate.proto.v1.SlotFigures;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

class CheckRunnerTest {
    private static final Limits DEFAULT_LIMITS = new Limits(List.of(), List.of());

    @Test
    void everything_is_ok_in_a_healthy_cluster() {
        List<Finding> findings = new CheckRunner(Statuses.healthy().build(), NodeAnswers.healthy(), DEFAULT_LIMITS, 0)
                .run(List.of(Check.values()), Optional.empty());

        assertThat(findings)
                .hasSize(7 + 3 * 10)
                .allSatisfy(finding -> assertThat(finding.judgement().verdict())
                        .as(finding.toString())
                        .isEqualTo(OK));
    }

    @Test
    void the_backup_check_is_unknown_without_a_quorum() {
        ClusterStatus.Builder status = Statuses.partial();
        status.getMembersBuilderList()
                .forEach(member -> member.getStatusBuilder().getBackupsBuilder().setDumpAgeMs(1));

        assertThat(new CheckRunner(status.build(), NodeAnswers.healthy(), DEFAULT_LIMITS, 0)
                        .run(List.of(Check.BACKUP), Optional.empty()))
                .extracting(finding -> finding.judgement().verdict())
                .containsExactly(Verdict.UNKNOWN);
    }

    @ParameterizedTest
    @EnumSource
    void nothing_is_ok_that_is_not_known(Check check) {
        ClusterStatus nothing = ClusterStatus.newBuilder()
                .addMembers(Statuses.standby("n1"))
                .addMembers(MemberStatus.newBuilder()
                        .setMember(Member.newBuilder().setName("n9"))
                        .setReachable(true)
                        .setStatus(NodeStatus.getDefaultInstance()))
                .build();
        SortedMap<String, NodeAnswer> silent = NodeAnswers.healthy();
        silent.put("n9", NodeAnswers.answered(CheckNodeReply.newBuilder()));

        List<Finding> findings =
                new CheckRunner(nothing, silent, DEFAULT_LIMITS, 0).run(List.of(check), Optional.of("n9"));

        assertThat(findings)
                .singleElement()
                .satisfies(finding -> assertThat(finding.judgement().verdict())
                        .as(finding.toString())
                        .isEqualTo(check == Check.QUORUM ? CRITICAL : UNKNOWN));
    }

    static Stream<Arguments> clusters() {
        return Stream.of(
                Arguments.of("quorum", CRITICAL, "no majority of the voters is responding", Statuses.partial()),
                Arguments.of("primary", UNKNOWN, "no majority of the voters is responding", Statuses.partial()),
                Arguments.of(
                        "primary",
                        CRITICAL,
                        "no primary: no node holds the lease",
                        Statuses.healthy().clearLease()),
                Arguments.of(
                        "pause",
                        WARNING,
                        "paused by alice@ops: no automatic failover",
                        Statuses.healthy()
                                .setPause(PauseState.newBuilder()
                                        .setKind(PauseState.Kind.KIND_PAUSED)
                                        .setRequestedBy("alice@ops"))));
    }

    static Stream<Arguments> copies() {
        return Stream.of(
                Arguments.of(
                        "sync",
                        CRITICAL,
                        "n1 has no synchronous standby: newly acknowledged writes are not on any standby",
                        Statuses.healthy().setSync(Statuses.sync(3, "n1"))),
                Arguments.of(
                        "sync",
                        OK,
                        "n1 is the only node with data",
                        Statuses.healthy()
                                .setSync(Statuses.sync(3, "n1"))
                                .removeMembers(2)
                                .removeMembers(1)),
                Arguments.of(
                        "sync",
                        CRITICAL,
                        "each commit is confirmed by 1 of 2 standbys, but 2 confirmations are configured",
                        settings(Durability.DURABILITY_QUORUM, 2)),
                Arguments.of(
                        "sync",
                        OK,
                        "durability is async: commits do not wait for a standby",
                        settings(Durability.DURABILITY_ASYNC, 1).setSync(Statuses.sync(3, "n1"))),
                Arguments.of(
                        "sync",
                        WARNING,
                        "epoch 3 is not established yet",
                        Statuses.healthy().setSync(Statuses.sync(2, "n2", "n1", "n3"))));
    }

    private static ClusterStatus.Builder settings(Durability durability, int acknowledgements) {
        ClusterStatus.Builder status = Statuses.healthy();
        status.getSettingsBuilder().setDurability(durability).setAcknowledgements(acknowledgements);
        return status;
    }

    @ParameterizedTest(name = "{0}: {2}")
    @MethodSource({"clusters", "copies"})
    void the_cluster_is_judged_by_its_status(String check, Verdict verdict, String text, ClusterStatus.Builder status) {
        List<Finding> findings = new CheckRunner(status.build(), NodeAnswers.healthy(), DEFAULT_LIMITS, 0)
                .run(List.of(Check.parse(check)), Optional.empty());

        assertThat(findings)
                .containsExactly(
                        new Finding(Check.parse(check), Optional.empty(), new Judgement(verdict, text, List.of())));
    }

    static Stream<Arguments> members() {
        return Stream.of(
                Arguments.of(
                        "role", CRITICAL, "the agent is not reporting its status", Statuses.unreachable("n3", 9_000)),
                Arguments.of(
                        "lag", CRITICAL, "the agent is not reporting its status", Statuses.unreachable("n3", 9_000)),
                Arguments.of(
                        "role", WARNING, "the node is cloning (clone from n1)", doing(NodeState.NODE_STATE_CLONING)),
                Arguments.of("role", CRITICAL, "PostgreSQL is stopped", doing(NodeState.NODE_STATE_STOPPED)),
                Arguments.of(
                        "role",
                        CRITICAL,
                        "the node reports that it is the primary, but does not hold the lease",
                        Statuses.primary("n3")),
                Arguments.of("role", OK, "witness", Statuses.witness("n3")),
                Arguments.of("lag", OK, "a witness has no PostgreSQL server", Statuses.witness("n3")),
                Arguments.of(
                        "lag",
                        WARNING,
                        "17 MB behind the primary",
                        Statuses.standby("n3").setLagBytes(17L << 20)),
                Arguments.of(
                        "lag",
                        CRITICAL,
                        "1.5 GB behind the primary",
                        Statuses.standby("n3").setLagBytes(3L << 29)),
                Arguments.of(
                        "lag",
                        UNKNOWN,
                        "the replication lag is unknown",
                        Statuses.standby("n3").clearLagBytes()));
    }

    private static MemberStatus.Builder doing(NodeState state) {
        return Statuses.changeStatus(
                Statuses.standby("n3"), node -> node.setState(state).setOperation("clone from n1"));
    }

    @ParameterizedTest(name = "{0}: {2}")
    @MethodSource("members")
    void a_node_is_judged_by_what_the_status_says_of_it(
            String check, Verdict verdict, String text, MemberStatus.Builder n3) {
        Judgement judgement =
                judge(check, Statuses.healthy().setMembers(2, n3).build(), NodeAnswers.healthy(), DEFAULT_LIMITS);

        assertThat(judgement.text()).isEqualTo(text);
        assertThat(judgement.verdict()).isEqualTo(verdict);
    }

    static Stream<Arguments> hosts() {
        return Stream.of(
                hostCase("guard", WARNING, "one of the two guards is not working", reply -> reply.setGuards(1)),
                hostCase("guard", WARNING, "no guard is working", reply -> reply.setGuards(0)),
                hostCase(
                        "guard",
                        UNKNOWN,
                        "the agent did not report this information",
                        CheckNodeReply.Builder::clearGuards),
                hostCase(
                        "raft",
                        CRITICAL,
                        "no Raft leader is known in term 9",
                        reply -> reply.setRaft(raft("", 9, 2_000))),
                hostCase(
                        "raft",
                        WARNING,
                        "Raft follower of n2 in term 7, 11 entries behind the others",
                        reply -> reply.setRaft(raft("n2", 7, 1_989))),
                hostCase(
                        "disk",
                        WARNING,
                        "wal: 19 % free, 19 GB (/var/lib/quorate/wal)",
                        reply -> reply.setDisks(1, disk("wal", 19))),
                hostCase(
                        "disk",
                        CRITICAL,
                        "raft: 60 % free, 60 GB (/var/lib/quorate/raft); raft.min_free_space is 40 GB",
                        reply -> reply.setDisks(3, disk("raft", 60).setLeastBytes(40L << 30))),
                hostCase(
                        "disk",
                        UNKNOWN,
                        "/data hangs",
                        reply -> reply.clearDisks().addUnknown("disks: /data hangs")));
    }

    static Stream<Arguments> servers() {
        return Stream.of(
                hostCase("slots", OK, "no replication slots", reply -> reply),
                hostCase(
                        "slots",
                        WARNING,
                        "2.0 GB of WAL retained for slot report; inactive slots: report",
                        reply -> slots(reply, slot("report").setActive(false).setRetainedBytes(2L << 30))),
                hostCase("slots", OK, "15 GB of WAL retained for slot report", reply -> limited(reply, 15, 200)),
                hostCase("slots", WARNING, "21 GB of WAL retained for slot report", reply -> limited(reply, 21, 200)),
                hostCase("slots", CRITICAL, "41 GB of WAL retained for slot report", reply -> limited(reply, 41, 40)),
                hostCase("slots", OK, "1.0 GB of WAL retained for slot report", reply -> limited(reply, 1, 2)),
                hostCase(
                        "slots",
                        CRITICAL,
                        "required WAL has been removed for these slots: report",
                        reply -> slots(reply, slot("report").setLost(true))),
                hostCase(
                        "slots",
                        UNKNOWN,
                        "no response within 2 s",
                        reply -> reply.clearServer().addUnknown("server: no response within 2 s")),
                hostCase("archive", OK, "standby: only a primary can archive", reply -> reply),
                hostCase(
                        "archive",
                        WARNING,
                        "2 WAL segments are waiting for the archiver, which fails on 00000002",
                        reply -> archiver(
                                reply,
                                figures -> figures.setReady(2).setFailing(true).setLastFailed("00000002"))),
                hostCase(
                        "archive",
                        CRITICAL,
                        "129 WAL segments are waiting for the archiver",
                        reply -> archiver(reply, figures -> figures.setReady(129))));
    }

    private static Arguments hostCase(
            String check, Verdict verdict, String text, UnaryOperator<CheckNodeReply.Builder> change) {
        return Arguments.of(check, verdict, text, change.apply(reply("n3")));
    }

    private static RaftFigures.Builder raft(String leader, long term, long index) {
        return RaftFigures.newBuilder().setLeader(leader).setTerm(term).setAppliedIndex(index);
    }

    private static CheckNodeReply.Builder slots(CheckNodeReply.Builder reply, SlotFigures.Builder slot) {
        reply.getServerBuilder().addSlots(slot);
        return reply;
    }

    private static CheckNodeReply.Builder limited(CheckNodeReply.Builder reply, long retainedGb, long limitGb) {
        reply.getServerBuilder().setSlotWalLimitBytes(limitGb << 30);
        return slots(reply, slot("report").setRetainedBytes(retainedGb << 30));
    }

    private static CheckNodeReply.Builder archiver(
            CheckNodeReply.Builder reply, Consumer<ArchiverFigures.Builder> change) {
        change.accept(reply.getServerBuilder().getArchiverBuilder().setEnabled(true));
        return reply;
    }

    @ParameterizedTest(name = "{0}: {2}")
    @MethodSource({"hosts", "servers"})
    void a_node_is_judged_by_what_its_agent_reports(
            String check, Verdict verdict, String text, CheckNodeReply.Builder n3) {
        SortedMap<String, NodeAnswer> answers = NodeAnswers.healthy();
        answers.put("n3", NodeAnswers.answered(n3));

        Judgement judgement = judge(check, Statuses.healthy().build(), answers, DEFAULT_LIMITS);

        assertThat(judgement.text()).isEqualTo(text);
        assertThat(judgement.verdict()).isEqualTo(verdict);
    }

    @Test
    void a_node_without_protection_from_load_is_a_warning() {
        SortedMap<String, NodeAnswer> answers = NodeAnswers.healthy();
        CheckNodeReply.Builder unprotected = reply("n3");
        unprotected.getProtectionBuilder().setMethod("").setProcesses(1000).setStopTimeMs(20_020);
        answers.put("n3", NodeAnswers.answered(unprotected));

        assertThat(judge("load", Statuses.healthy().build(), answers, DEFAULT_LIMITS))
                .isEqualTo(Judgement.warning(
                        "not protected from PostgreSQL's CPU load; fencing 1000 processes can take 20020 ms"));
    }

    @Test
    void an_earlier_agent_has_no_load_check_unless_only_that_check_is_requested() {
        SortedMap<String, NodeAnswer> answers = NodeAnswers.healthy();
        answers.put("n3", NodeAnswers.answered(reply("n3").clearProtection()));
        CheckRunner checkup = new CheckRunner(Statuses.healthy().build(), answers, DEFAULT_LIMITS, 0);

        assertThat(checkup.run(List.of(Check.GUARD, Check.LOAD), Optional.of("n3")))
                .extracting(Finding::check)
                .containsExactly(Check.GUARD);
        assertThat(judge("load", Statuses.healthy().build(), answers, DEFAULT_LIMITS)
                        .verdict())
                .isEqualTo(UNKNOWN);
    }

    @Test
    void a_clone_that_would_not_fit_is_a_warning_and_an_earlier_agent_has_no_such_check() {
        SortedMap<String, NodeAnswer> answers = NodeAnswers.healthy();
        answers.put("n3", NodeAnswers.answered(reply("n3").setCloneShortage("9 GB are needed")));
        answers.put("n2", NodeAnswers.answered(reply("n2").clearCloneShortage()));
        CheckRunner checkup = new CheckRunner(Statuses.healthy().build(), answers, DEFAULT_LIMITS, 0);

        assertThat(judge("clone", Statuses.healthy().build(), answers, DEFAULT_LIMITS))
                .isEqualTo(Judgement.warning("an automatic clone would not fit: 9 GB are needed"));
        assertThat(checkup.run(List.of(Check.GUARD, Check.CLONE), Optional.of("n2")))
                .extracting(Finding::check)
                .containsExactly(Check.GUARD);
    }

    @Test
    void a_holder_without_a_guard_is_critical() {
        ClusterStatus heldByThird =
                Statuses.healthy().setLease(Lease.newBuilder().setHolder("n3")).build();
        SortedMap<String, NodeAnswer> answers = NodeAnswers.healthy();
        answers.put("n3", NodeAnswers.answered(reply("n3").setGuards(0)));

        assertThat(judge("guard", heldByThird, answers, DEFAULT_LIMITS).verdict())
                .isEqualTo(CRITICAL);
    }

    @Test
    void an_unreachable_agent_is_critical_and_one_without_the_check_api_is_unknown() {
        SortedMap<String, NodeAnswer> answers = NodeAnswers.healthy();
        for (Check check : Check.values()) {
            if (check.needsAgents()) {
                answers.put("n3", new NodeAnswer(new Outcome.Unreached<>("Connection refused"), 0, 0));
                assertThat(judge(check.word(), Statuses.healthy().build(), answers, DEFAULT_LIMITS))
                        .isEqualTo(Judgement.critical("the agent does not respond: Connection refused"));
                answers.put("n3", new NodeAnswer(new Outcome.Refused<>("UNIMPLEMENTED"), 0, 0));
                assertThat(judge(check.word(), Statuses.healthy().build(), answers, DEFAULT_LIMITS))
                        .isEqualTo(Judgement.unknown("the agent did not report this information: UNIMPLEMENTED"));
            }
        }
    }

    @Test
    void only_the_wrong_one_of_three_clocks_gets_a_warning() {
        SortedMap<String, NodeAnswer> answers = NodeAnswers.healthy();
        answers.put("n3", new NodeAnswer(new Outcome.Done<>(reply("n3").build()), -5_000, 250));
        ClusterStatus status = Statuses.healthy().build();

        List<Finding> findings =
                new CheckRunner(status, answers, DEFAULT_LIMITS, 0).run(List.of(Check.CLOCK), Optional.empty());

        assertThat(findings)
                .extracting(finding -> finding.judgement().verdict())
                .containsExactly(OK, OK, WARNING);
        assertThat(findings.get(2).judgement().text())
                .isEqualTo("the clock differs by at least 4.7 s from those of the other nodes");
    }

    @Test
    void a_clock_alone_is_not_known_to_be_right() {
        SortedMap<String, NodeAnswer> answers = NodeAnswers.healthy();
        answers.keySet().retainAll(List.of("n3"));

        assertThat(judge("clock", Statuses.healthy().build(), answers, DEFAULT_LIMITS)
                        .verdict())
                .isEqualTo(UNKNOWN);
    }

    @Test
    void thresholds_can_be_set_one_by_one() {
        ClusterStatus status = Statuses.healthy()
                .setMembers(2, Statuses.standby("n3").setLagBytes(2L << 20))
                .build();
        Limits strict = new Limits(List.of(Limit.parse("lag=1MB")), List.of(Limit.parse("disk=61%")));

        assertThat(judge("lag", status, NodeAnswers.healthy(), strict).verdict())
                .isEqualTo(WARNING);
        assertThat(judge("disk", status, NodeAnswers.healthy(), strict).verdict())
                .isEqualTo(CRITICAL);
    }

    /** Runs one check on n3 and returns its result. */
    private static Judgement judge(
            String check, ClusterStatus status, SortedMap<String, NodeAnswer> answers, Limits limits) {
        List<Finding> findings =
                new CheckRunner(status, answers, limits, 0).run(List.of(Check.parse(check)), Optional.of("n3"));
        assertThat(findings).hasSize(1);
        return findings.get(0).judgement();
    }
}
