package io.quorate.agent.core.decision.operator;

import java.util.List;

/**
 * The operator requests that are accepted only under certain conditions. When a request is rejected, the event log
 * records the rule and the conditions that failed.
 */
public enum OperatorRule {
    SWITCHOVER("O01", "a switchover", "requires a reachable primary, and a standby that can take over immediately"),
    FAILOVER(
            "O02",
            "a failover",
            "requires a reachable target that has the cluster's data, and a primary that is not healthy"),
    RESTART(
            "O03",
            "a restart of PostgreSQL",
            "requires that writes and elections do not depend on the server while it is down"),
    REINIT(
            "O04",
            "a rebuild of a standby",
            "requires a primary that has every write, and another copy of the data during the rebuild"),
    MEMBERS(
            "O05",
            "a membership change",
            "requires a majority of the remaining members, and that no election needs the removed member's promise"),
    SETTINGS(
            "O06",
            "a settings change",
            "requires that it is based on the current settings version, and that a server validates it"),
    PAUSE("O07", "a pause or a resume", "requires that the cluster is not already in the requested state"),
    RELEASE(
            "O08",
            "a detach of the cluster",
            "requires a primary that has every write, and that no member is still joining"),
    UPGRADE(
            "O09",
            "a restore or a change of the major version",
            "requires a primary that has every write, and that all agents support the operation"),
    POLICY(
            "O10",
            "a policy change",
            "requires that it does not block commits, and that every guard is fast enough for the lease"),
    RESTORE(
            "O11",
            "a restore without a primary",
            "requires that no node can become primary, and that all agents support the operation"),
    STOP("O12", "a stop of the cluster", "requires that the primary's agent can shut down PostgreSQL"),
    DECLARE_DOWN(
            "O13",
            "a declaration that the primary's host is off",
            "requires a paused cluster, and that neither the primary's agent nor its server responds");

    private static final Conditions<Object> STATE = Conditions.of(Condition.checkedBy(
            "the Raft log", "the cluster is not already in the requested state, and no switchover is pending"));

    private final String id;
    private final String subject;
    private final String requirement;

    OperatorRule(String id, String subject, String requirement) {
        this.id = id;
        this.subject = subject;
        this.requirement = requirement;
    }

    /** Returns the rule's ID as listed in rules.md. */
    public String id() {
        return id;
    }

    /** Returns the request as a noun phrase, such as "a switchover". */
    public String subject() {
        return subject;
    }

    public String sentence() {
        return subject + " " + requirement;
    }

    /** Returns the descriptions of the rule's conditions, in evaluation order. */
    public List<String> conditions() {
        List<Conditions<?>> parts = switch (this) {
            case SWITCHOVER -> SwitchoverPreflight.CONDITIONS;
            case FAILOVER -> FailoverPreflight.CONDITIONS;
            case RESTART -> RestartPreflight.CONDITIONS;
            case REINIT -> ReinitPreflight.CONDITIONS;
            case MEMBERS -> MemberRemoval.CONDITIONS;
            case SETTINGS -> SettingsChange.CONDITIONS;
            case PAUSE -> List.of(STATE);
            case STOP -> ClusterStop.CONDITIONS;
            case RELEASE -> DetachPreflight.CONDITIONS;
            case POLICY -> PolicyChange.CONDITIONS;
            case RESTORE -> RestorePreflight.CONDITIONS;
            case DECLARE_DOWN -> DeclareDown.CONDITIONS;
            case UPGRADE -> UpgradePreflight.CONDITIONS;
        };
        return parts.stream().flatMap(part -> part.sentences().stream()).toList();
    }
}
