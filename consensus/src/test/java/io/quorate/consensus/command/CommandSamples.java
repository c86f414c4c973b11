package io.quorate.consensus.command;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.SYSTEM_IDENTIFIER;
import static io.quorate.consensus.model.ClusterStates.WITNESS;
import static io.quorate.consensus.model.ClusterStates.data;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.position;
import static io.quorate.consensus.model.ClusterStates.witness;

import io.quorate.common.PromotionCause;
import io.quorate.consensus.model.AccessSamples;
import io.quorate.consensus.model.AccessState;
import io.quorate.consensus.model.AuthorityRotation;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PolicyVersion;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.ScheduledOperations;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.SitePolicy;
import io.quorate.consensus.model.SourceLogin;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import io.quorate.consensus.statemachine.QuorumRecovery;
import java.time.Duration;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** At least one sample command of each kind, keyed by a name that says what is special about it. */
public final class CommandSamples {
    private static final Epoch NEXT = EPOCH.next();
    private static final List<Promise> PROMISES = List.of(
            new Promise(NODE_B, position("1F/3000000"), incarnation(NODE_B), NEXT),
            new Promise(NODE_C, position("0/2FFFFFF"), incarnation(NODE_C), NEXT));

    private static final Member.Change CHANGE =
            Member.Change.of(NODE_C).withPriority(0).withMayAcknowledge(false).withMaintenance(true);

    private CommandSamples() {}

    public static Map<String, ClusterCommand> all() {
        Map<String, ClusterCommand> samples = new LinkedHashMap<>();
        samples.put(
                "found",
                new ClusterCommand.FoundCluster(
                        "orders", List.of(data(NODE_A), data(NODE_B), witness(WITNESS)), ClusterSettings.DEFAULT));
        evidence()
                .forEach((name, evidence) ->
                        samples.put("grant-" + name, new ClusterCommand.GrantLease(NODE_B, NEXT, evidence, "rule C7")));
        samples.put(
                "recover",
                new ClusterCommand.RecoverCluster(
                        QuorumRecovery.recovered(
                                ClusterStates.quorum(ClusterStates.healthy()), Set.of(NODE_A, NODE_C), "ops@laptop"),
                        "ops@laptop",
                        4,
                        1234));
        samples.put(
                "renew",
                new ClusterCommand.RenewLease(NODE_A, EPOCH, Optional.of(position("0/3000000")), Optional.of(4L)));
        samples.put(
                "renew-before-promotion",
                new ClusterCommand.RenewLease(NODE_A, EPOCH, Optional.empty(), Optional.empty()));
        samples.put(
                "renew-for",
                new ClusterCommand.RenewLeaseFor(
                        NODE_A, EPOCH, 5, Duration.ofSeconds(30), Optional.of(position("0/3000000"))));
        samples.put(
                "release",
                new ClusterCommand.ReleaseLease(
                        NODE_A, EPOCH, 5, Optional.of(position("0/3000100")), Optional.of(NODE_B), "switchover"));
        samples.put(
                "release-without-position",
                new ClusterCommand.ReleaseLease(NODE_A, EPOCH, 0, Optional.empty(), Optional.empty(), "server died"));
        addAfterTheLease(samples);
        addWithLaterFormats(samples);
        addStandbyCluster(samples);
        return samples;
    }

    /** Returns a replacement of the samples' database system by another one. */
    public static DatabaseReplacement replacement() {
        return new DatabaseReplacement(NODE_A, EPOCH, SYSTEM_IDENTIFIER, 0xF765_4321_0FED_CBA9L, 18, "ops@laptop");
    }

    private static void addWithLaterFormats(Map<String, ClusterCommand> samples) {
        samples.put("use-format", new ClusterCommand.UseFormat(2));
        samples.put(
                "change-site",
                new ClusterCommand.ChangeMember(Member.Change.of(NODE_C).withSite("east"), "ops"));
        samples.put(
                "change-upstream",
                new ClusterCommand.ChangeMember(Member.Change.of(NODE_C).withUpstream("node-b"), "ops"));
        SitePolicy sites = new SitePolicy(SitePolicy.SynchronousSite.ANY, "east", Duration.ofMinutes(10));
        samples.put(
                "change-site-policy",
                new ChangePolicy(new PolicyVersion(3, ClusterSettings.DEFAULT.withSites(sites), "ops", 1000)));
        samples.put("release-cluster", new ClusterCommand.ReleaseCluster(NODE_A, EPOCH, "ops@laptop"));
        samples.put("cancel-cluster-release", new ClusterCommand.CancelClusterRelease("ops@laptop"));
        samples.put(
                "finish-cluster-release",
                new ClusterCommand.FinishClusterRelease(NODE_A, EPOCH, Optional.of(position("0/3000100"))));
        samples.put("replace-database", new ClusterCommand.ReplaceDatabase(replacement()));
        samples.put(
                "replace-database-without-primary",
                new ClusterCommand.ReplaceDatabase(replacement(), Optional.of(incarnation(NODE_A))));
    }

    private static void addAfterTheLease(Map<String, ClusterCommand> samples) {
        samples.put(
                "add",
                new ClusterCommand.AddMember(
                        data(new NodeId("node-d")).withRaftIncarnation(2), Optional.of(NODE_C), "ops@laptop"));
        samples.put(
                "add-changed",
                new ClusterCommand.AddMember(
                        CHANGE.appliedTo(data(NODE_C)).withRaftIncarnation(2), Optional.of(NODE_C), "ops@laptop"));
        samples.put("remove", new ClusterCommand.RemoveMember(WITNESS, "ops@laptop"));
        addStorageFaultCommands(samples);
        samples.put("expire", new ClusterCommand.ExpireLease(EPOCH, 5));
        samples.put("reserve", new ClusterCommand.ReserveTimeline(NODE_A, EPOCH, new Timeline(0xFFFF_FFFFL)));
        samples.put(
                "promoted",
                new ClusterCommand.ReportPromoted(
                        NODE_A, EPOCH, new Timeline(3), new Timeline(2), Lsn.parse("FFFFFFFF/FFFFFFFF")));
        addQuorum(samples);
        addEager(samples);
        samples.put("record", new ClusterCommand.RecordSystemIdentifier(NODE_A, EPOCH, SYSTEM_IDENTIFIER));
        samples.put(
                "begin-switchover",
                new ClusterCommand.BeginSwitchover(
                        1, Switchover.Kind.SWITCHOVER, Optional.of(NODE_A), NODE_B, "ops@laptop"));
        samples.put(
                "begin-failover",
                new ClusterCommand.BeginSwitchover(
                        2, Switchover.Kind.FAILOVER, Optional.empty(), NODE_C, "ops@laptop"));
        samples.put("end-switchover", new ClusterCommand.EndSwitchover(1, true, "node-b is primary"));
        samples.put("pause", new ClusterCommand.PauseCluster("ops@laptop"));
        samples.put("resume", new ClusterCommand.ResumeCluster("ops@laptop"));
        samples.put(
                "record-decisions", new ClusterCommand.RecordDecisions(3, List.of(decision("an election"), asked())));
        samples.put("change-member", new ClusterCommand.ChangeMember(CHANGE, "ops@laptop"));
        samples.put("change-nothing", new ClusterCommand.ChangeMember(Member.Change.of(NODE_C), "ops@laptop"));
        samples.put("change-settings", new ClusterCommand.ChangeSettings(settings(3)));
        samples.put("change-ident-lines", new ClusterCommand.ChangeSettings(withIdentLines()));
        samples.put("change-slots", new ClusterCommand.ChangeSettings(withSlots()));
        samples.put("observe", new ClusterCommand.Observe());
    }

    public static SettingsVersion settings(long number) {
        PostgresSettings settings = new PostgresSettings(
                Map.of("work_mem", "64MB", "max_connections", "200"),
                List.of("host all report 10.0.0.0/8 scram-sha-256"),
                List.of());
        return new SettingsVersion(number, settings, "ops@laptop", 1_700_000_000_000L);
    }

    private static SettingsVersion withIdentLines() {
        PostgresSettings settings =
                new PostgresSettings(Map.of(), List.of(), List.of("staff /^(.*)@example\\.com$ \\1", "staff root app"));
        return new SettingsVersion(4, settings, "ops@laptop", 1);
    }

    private static SettingsVersion withSlots() {
        List<PermanentSlot> slots =
                List.of(new PermanentSlot("backup", "", ""), new PermanentSlot("changes", "app", "pgoutput"));
        return new SettingsVersion(5, PostgresSettings.NONE.withSlots(slots), "ops@laptop", 1);
    }

    public static LoggedDecision decision(String what) {
        return new LoggedDecision(
                NODE_C,
                EPOCH,
                "C09",
                what,
                List.of("node-a is out of reach", "node-b promised"),
                "",
                1_700_000_000_000L);
    }

    private static LoggedDecision asked() {
        return new LoggedDecision(NODE_A, EPOCH, "", "paused", List.of(), "ops@laptop", 1);
    }

    private static void addEager(Map<String, ClusterCommand> samples) {
        Promise promise =
                new Promise(NODE_B, position("0/3000000"), incarnation(NODE_B), EPOCH.next(), Optional.of(5L));
        samples.put("use-eager-failover", new UseEagerFailover());
        samples.put("change-policy", new ChangePolicy(new PolicyVersion(3, ClusterSettings.DEFAULT, "ops", 1000)));
        samples.put("activate-policy", new ActivatePolicy(NODE_A, EPOCH, 3, 2));
        samples.put(
                "establish-under-policy",
                new ClusterCommand.EstablishEpoch(NODE_A, EPOCH, incarnation(NODE_A), Map.of(), 0, 3));
        samples.put("doubt", new DoubtLease(EPOCH, 5));
        samples.put(
                "grant-in-doubt",
                new ClusterCommand.GrantLease(
                        NODE_B, EPOCH.next(), new Evidence.Promises(List.of(promise)), "doubted"));
    }

    /** Returns all records that implement a sealed interface, including those of nested sealed interfaces. */
    public static Set<Class<?>> kindsOf(Class<?> sealed) {
        return Stream.of(sealed.getPermittedSubclasses())
                .flatMap(kind -> kind.isSealed() ? kindsOf(kind).stream() : Stream.<Class<?>>of(kind))
                .collect(Collectors.toSet());
    }

    private static void addQuorum(Map<String, ClusterCommand> samples) {
        samples.put(
                "establish",
                new ClusterCommand.EstablishEpoch(
                        NODE_A,
                        EPOCH,
                        incarnation(NODE_A),
                        Map.of(NODE_B, incarnation(NODE_B), NODE_C, incarnation(NODE_C, 2)),
                        1));
        samples.put(
                "establish-alone", new ClusterCommand.EstablishEpoch(NODE_A, EPOCH, incarnation(NODE_A), Map.of(), 0));
        samples.put(
                "record-sync",
                new ClusterCommand.RecordSync(
                        NODE_A,
                        EPOCH,
                        Map.of(NODE_B, incarnation(NODE_B), NODE_C, incarnation(NODE_C)),
                        2,
                        new SyncSet(Set.of(NODE_B), 1),
                        3));
        samples.put(
                "update-schedule",
                new ClusterCommand.UpdateSchedule(9, ScheduledOperations.full(), Optional.of(NODE_C)));
        AccessState access = AccessSamples.full();
        samples.put(
                "record-certificate",
                new RecordCertificate(access.certificates().get(0), 9));
        samples.put("revoke-access", new RevokeAccess(access.revocations().get(0)));
        samples.put(
                "update-rotation",
                new UpdateRotation(access.rotation(), access.rotation().flatMap(AuthorityRotation::afterStep), 4));
        samples.put("record-alone", new ClusterCommand.RecordSync(NODE_A, EPOCH, Map.of(), 0, SyncSet.BLOCKED, 1));
    }

    public static Map<String, Evidence> evidence() {
        Map<String, Evidence> samples = new LinkedHashMap<>();
        samples.put("first-primary", new Evidence.FirstPrimary());
        samples.put("promises", new Evidence.Promises(PROMISES));
        samples.put("operator-choice", new Evidence.OperatorChoice(7, PROMISES));
        return samples;
    }

    private static void addStandbyCluster(Map<String, ClusterCommand> samples) {
        samples.put(
                "found-with-source",
                new ClusterCommand.FoundCluster(
                        "orders", List.of(data(NODE_A)), ClusterSettings.DEFAULT, Optional.of(ClusterStates.SOURCE)));
        samples.put(
                "follow-verified-source",
                new SourceCommand.Follow(
                        EPOCH,
                        ClusterStates.SOURCE.with(new SourceLogin(
                                SourceLogin.Verification.FULL, "/ca", "/crt", "/key", SourceLogin.ClearText.REFUSED)),
                        true));
        samples.put("follow-source", new SourceCommand.Follow(EPOCH, ClusterStates.SOURCE, true));
        samples.put(
                "record-source",
                new SourceCommand.Report(EPOCH, SYSTEM_IDENTIFIER, ClusterStates.sourceServer(true, 3)));
        samples.put("promote-cluster", new SourceCommand.Promote(EPOCH, PROMISES, true, 4096, "forced"));
        samples.put("forget-source", new SourceCommand.Forget(EPOCH));
    }

    private static void addStorageFaultCommands(Map<String, ClusterCommand> samples) {
        Optional<WalPosition> acknowledged = Optional.of(new WalPosition(new Timeline(2), new Lsn(0x3000100)));
        samples.put(
                "renew-acknowledged",
                new ClusterCommand.RenewLease(NODE_A, EPOCH, acknowledged, Optional.empty(), acknowledged));
        samples.put(
                "renew-for-acknowledged",
                new ClusterCommand.RenewLeaseFor(NODE_A, EPOCH, 5, Duration.ofSeconds(6), acknowledged, acknowledged));
        samples.put(
                "promoted-foreign",
                new ClusterCommand.ReportPromoted(
                        NODE_A, EPOCH, new Timeline(3), new Timeline(2), new Lsn(8), -5, true));
        Optional<ReasonFields> fields = Optional.of(new ReasonFields(
                PromotionCause.SWITCHOVER,
                EnumSet.range(Flag.REQUESTED, Flag.ADDRESSES_CHANGED),
                Optional.of(NODE_A),
                List.of(NODE_C),
                true));
        samples.put(
                "grant-fields",
                new ClusterCommand.GrantLease(NODE_A, EPOCH, new Evidence.FirstPrimary(), "any", fields));
        samples.put(
                "release-fields",
                new ClusterCommand.ReleaseLease(NODE_A, EPOCH, 5, Optional.empty(), Optional.empty(), "any", fields));
        samples.put(
                "switchover-fields",
                new ClusterCommand.BeginSwitchover(
                        1, Switchover.Kind.FAILOVER, Optional.empty(), NODE_A, "ops", false, fields));
        samples.put("use-format-new-cluster", new ClusterCommand.UseFormat(13, true));
        samples.put(
                "policy-degraded",
                new ChangePolicy(new PolicyVersion(1, ClusterSettings.DEFAULT.withDegradedSwitchover(true), "ops", 1)));
        samples.put(
                "switchover-degraded",
                new ClusterCommand.BeginSwitchover(
                        1,
                        Switchover.Kind.SWITCHOVER,
                        Optional.of(NODE_A),
                        NODE_C,
                        "node-a",
                        false,
                        Optional.of(ReasonFields.NONE.with(Flag.DEGRADED))));
        samples.put("kept-wal", new RecordKeptWal(NODE_A, true, Optional.of(new Timeline(3))));
        samples.put("repair-voter", new RepairVoter(NODE_A, 1, 2, "10.0.0.1:7400"));
    }
}
