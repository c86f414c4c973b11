package io.quorate.agent.feature.upgrade.check;

import static io.quorate.agent.feature.upgrade.check.UpgradeFindings.column;
import static io.quorate.agent.feature.upgrade.check.UpgradeFindings.ifAny;
import static io.quorate.agent.feature.upgrade.check.UpgradeFindings.rows;

import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;

/** Finds the replication from and to other systems that a major upgrade interrupts (manual of PostgreSQL 17, "Upgrading logical replication"). */
final class UpgradeReplicationCheck {
    private static final String SUBSCRIPTIONS = "SELECT quote_ident(subname), subenabled, subslotname IS NOT NULL,"
            + " EXISTS (SELECT FROM pg_subscription_rel WHERE srsubid = s.oid AND strpos(?, srsubstate::text) = 0)"
            + " FROM pg_subscription s JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database() ORDER BY 1";

    private static final String ORIGINS = "SELECT quote_literal(roname) || ' at ' || COALESCE(remote_lsn, '0/0')"
            + " FROM pg_replication_origin LEFT JOIN pg_replication_origin_status ON local_id = roident"
            + " WHERE roname !~ '^pg_[0-9]+(_[0-9]+)?$' ORDER BY 1";

    private static final String SLOTS =
            "SELECT slot_name FROM pg_replication_slots WHERE slot_type = ? AND NOT temporary ORDER BY 1";

    /** Queries the logical slots of PostgreSQL 17 or later. */
    private static final String LOGICAL_SLOTS = "SELECT slot_name, synced, invalidation_reason, active"
            + " FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT temporary ORDER BY 1";

    private static final String WITHOUT_SLOT =
            "SELECT DISTINCT quote_literal(application_name) FROM pg_stat_replication r"
                    + " WHERE state IN ('streaming', 'catchup')"
                    + " AND NOT EXISTS (SELECT FROM pg_replication_slots WHERE active_pid = r.pid AND NOT temporary) ORDER BY 1";

    private final UpgradeFindings found;
    private final int present;

    UpgradeReplicationCheck(UpgradeFindings found, int presentVersion) {
        this.found = found;
        this.present = presentVersion;
    }

    /**
     * Checks the consumers of this node's WAL. A standby may have consumers of its own.
     *
     * @param permanent the names of the slots in the cluster-wide settings
     */
    void checkNode(ServerSession session, boolean isStandby, Set<String> permanent) throws SQLException {
        if (!MajorVersions.upgradeKeepsLogicalSlots(present)) {
            column(session, SLOTS, "logical").forEach(slot -> reportLoss(slot, isStandby));
        } else if (isStandby) {
            rows(session, LOGICAL_SLOTS).stream()
                    .filter(row -> !row.get(1).equals("t") && !permanent.contains(row.get(0)))
                    .forEach(row -> reportLoss(row.get(0), true));
        } else {
            rows(session, LOGICAL_SLOTS)
                    .forEach(row ->
                            checkKeptSlot(row.get(0), row.get(2), row.get(3).equals("t")));
        }
        ifAny(
                column(session, SLOTS, "physical").stream()
                        .filter(slot -> !UpstreamConfig.isOurSlot(slot))
                        .toList(),
                slots -> found.warning(
                        "the consumers of these physical slots cannot continue across the upgrade: " + slots
                                + ". Afterwards give each the programs of the new version and a new base backup, and create its"
                                + " slot again unless it is in the cluster-wide settings"));
        ifAny(
                column(session, WITHOUT_SLOT),
                clients -> found.warning("these replication connections cannot continue across the upgrade: " + clients
                        + ". Each that is not a node of this cluster needs a new base backup afterwards"));
    }

    private void reportLoss(String slot, boolean isStandby) {
        String loss =
                "the upgrade does not preserve the logical slot " + slot + ", so its consumer would miss changes: ";
        if (isStandby) {
            found.severe(loss + "drop the slot, and give the consumer a new copy of the data after the upgrade");
        } else {
            found.obstacle(loss + "remove the slot first ('clusterctl settings set --remove-slot', or"
                    + " pg_drop_replication_slot), and give the consumer a new copy of the data after the upgrade");
        }
    }

    /** Checks a slot of the primary. Whether its consumer has caught up is known only after the shutdown. */
    private void checkKeptSlot(String slot, String invalidation, boolean isActive) {
        if (!invalidation.isEmpty()) {
            found.obstacle("the logical slot " + slot + " is invalid (" + invalidation
                    + "): drop it with pg_drop_replication_slot, and give its consumer a new copy of the data");
        } else if (isActive) {
            found.warning("the logical slot " + slot + " is kept if its consumer confirms the last changes during the"
                    + " shutdown. Otherwise the old version is started again");
        } else {
            found.warning("the logical slot " + slot + " has no connected consumer. If any change is waiting for it,"
                    + " the upgrade fails and the old version is started again: connect the consumer first");
        }
    }

    /** Checks the origins of other programs, such as pglogical. pg_upgrade keeps none of them. */
    void checkOrigins(ServerSession session) throws SQLException {
        ifAny(
                column(session, ORIGINS),
                origins -> found.severe(
                        "the upgrade discards these replication origins: " + origins
                                + ". Stop the program that uses them before the upgrade and note pg_replication_origin_status."
                                + " Afterwards call pg_replication_origin_create and pg_replication_origin_advance for each before you start it"));
    }

    /** Checks the subscriptions of the session's database. */
    void checkDatabase(ServerSession session, String database) throws SQLException {
        String supportedStates = MajorVersions.upgradeKeepsSubscriptions(present) ? "ri" : "r";
        for (List<String> row : rows(session, SUBSCRIPTIONS, supportedStates)) {
            String name = row.get(0);
            String subject = "subscription " + name + " in database " + database;
            if (row.get(3).equals("t")) {
                found.obstacle(subject + " has tables whose initial copy is not complete: let it run until every"
                        + " srsubstate in pg_subscription_rel is 'r', or drop it");
            } else if (row.get(1).equals("t")) {
                found.warning(subject + " receives nothing during the upgrade and continues afterwards: its publisher"
                        + " has to keep the WAL for that time (max_slot_wal_keep_size)");
            } else if (row.get(2).equals("t")) {
                found.warning(subject + " stays disabled, and keeps its tables and its position. To resume it, run this"
                        + " statement in that database:\n    ALTER SUBSCRIPTION " + name + " ENABLE;");
            }
        }
    }
}
