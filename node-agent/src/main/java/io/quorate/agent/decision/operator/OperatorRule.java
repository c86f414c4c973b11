package io.quorate.agent.decision.operator;

import java.util.List;

/** What an operator may ask for only under conditions. Who is refused finds the rule and what it met in the cluster's log of decisions. */
public enum OperatorRule {
    SWITCHOVER("O01", "a switchover", "needs a primary that answers, and a standby that can take over at once"),
    FAILOVER(
            "O02",
            "a failover",
            "needs a node that answers and has the cluster's data, and a primary that is not well"),
    RESTART("O03", "a restart of PostgreSQL", "needs a cluster whose writes and choices can do without it meanwhile"),
    REINIT("O04", "a new clone", "needs a primary that has every write, and another copy meanwhile"),
    MEMBERS("O05", "other members", "need a majority of those that stay, and no promise of who leaves"),
    SETTINGS("O06", "other settings", "need the version that they were made from, and a server that tries them"),
    PAUSE("O07", "a pause or a resume", "needs a cluster that is not in it already"),
    RELEASE("O08", "a release of the cluster", "needs a primary that has every write, and nobody who is joining"),
    UPGRADE(
            "O09",
            "a restore or a change of the major version",
            "needs a primary that has every write, and agents that all know how");

    private static final Conditions<Object> STATE = Conditions.of(
            Condition.judgedBy("the log", "the cluster is not in that state already, and no switchover is pending"));

    private final String id;
    private final String subject;
    private final String need;

    OperatorRule(String id, String subject, String need) {
        this.id = id;
        this.subject = subject;
        this.need = need;
    }

    /** As in rules.md. */
    public String id() {
        return id;
    }

    /** What is asked for, as in "refuses a switchover". */
    public String subject() {
        return subject;
    }

    public String sentence() {
        return subject + " " + need;
    }

    /** Each in a sentence, in the order in which they are looked at. */
    public List<String> conditions() {
        List<Conditions<?>> parts = switch (this) {
            case SWITCHOVER -> SwitchoverPreflight.CONDITIONS;
            case FAILOVER -> FailoverPreflight.CONDITIONS;
            case RESTART -> RestartPreflight.CONDITIONS;
            case REINIT -> ReinitPreflight.CONDITIONS;
            case MEMBERS -> MemberRemoval.CONDITIONS;
            case SETTINGS -> SettingsChange.CONDITIONS;
            case PAUSE -> List.of(STATE);
            case RELEASE -> ReleasePreflight.CONDITIONS;
            case UPGRADE -> UpgradePreflight.CONDITIONS;
        };
        return parts.stream().flatMap(part -> part.sentences().stream()).toList();
    }
}
