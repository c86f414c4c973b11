package io.quorate.chaos.day;

import static io.quorate.chaos.day.ActTarget.DATABASE;
import static io.quorate.chaos.day.ActTarget.STANDBY;

import io.quorate.common.ProblemCode;
import java.util.List;

/** The DBA actions that are planned operations with clusterctl. */
final class PlannedActs {
    private static final String RESTART = " && ctl restart --pending --yes";

    private PlannedActs() {}

    static List<Act> all() {
        return List.of(
                Act.at(DATABASE, "clusterctl switches over", "ctl switchover --yes"),
                Act.at(
                        DATABASE,
                        "clusterctl restarts the primary in place",
                        "ctl restart --role primary --in-place --yes"),
                Act.at(DATABASE, "clusterctl restarts every server", "ctl restart --yes"),
                Act.at(STANDBY, "clusterctl restarts a standby", "ctl restart \"$(hostname)\" --yes"),
                Act.at(DATABASE, "clusterctl reloads every server", "ctl reload"),
                // The agent never deletes the old data, and reports that the operator has to.
                Act.at(STANDBY, "clusterctl rebuilds a standby", "ctl reinit \"$(hostname)\" --yes")
                        .revertedBy("rm -rf /pg/data.moved-*"),
                Act.at(STANDBY, "a standby is in maintenance", "ctl member set \"$(hostname)\" --maintenance on")
                        .revertedBy("ctl member set \"$(hostname)\" --maintenance off")
                        .expectingProblems(ProblemCode.MAINTENANCE),
                Act.at(DATABASE, "the cluster is paused", "ctl pause")
                        .revertedBy("ctl resume")
                        .expectingProblems(ProblemCode.PAUSED)
                        .disablesFailover(),
                // The revert script is retried until it succeeds, and --reset fails for a parameter that is no longer
                // set, so set the value instead.
                Act.at(
                                DATABASE,
                                "max_connections is lowered, and back",
                                "ctl settings set max_connections=60" + RESTART)
                        .revertedBy("ctl settings set max_connections=100" + RESTART),
                Act.at(
                                DATABASE,
                                "a transaction stays prepared while the primary moves",
                                "{ is \"current_setting('max_prepared_transactions') <> '0'\""
                                        + " || ctl settings set max_prepared_transactions=5" + RESTART
                                        + " --in-place; }"
                                        + " && sql \"BEGIN; CREATE TABLE prepared (id int); PREPARE TRANSACTION 'day'\" app"
                                        + " && ctl switchover --yes")
                        .revertedBy("sql \"COMMIT PREPARED 'day'\" app && sql 'DROP TABLE prepared' app"));
    }
}
