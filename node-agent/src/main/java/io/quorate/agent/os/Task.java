package io.quorate.agent.os;

import static io.quorate.agent.os.TaskEvent.CLUSTER;
import static io.quorate.agent.os.TaskEvent.PRIMARY;
import static io.quorate.agent.os.TaskEvent.SERVER_EDIT;
import static io.quorate.agent.os.TaskEvent.SETTINGS;
import static io.quorate.agent.os.TaskEvent.START;
import static io.quorate.agent.os.TaskEvent.STATUS;
import static org.slf4j.event.Level.ERROR;
import static org.slf4j.event.Level.INFO;
import static org.slf4j.event.Level.WARN;

import java.time.Duration;
import java.util.Set;
import org.slf4j.event.Level;

/**
 * Lists all periodic work of the agent. The columns are the thread, the short and the idle period in seconds, how a
 * failure is logged, and the events that start the task at once. A task with an idle period of 0 waits for a request.
 * {@link TaskRunner} describes which period applies.
 */
@SuppressWarnings("ImmutableEnumChecker") // The set is unmodifiable.
public enum Task {
    // A guarantee or a documented detection time depends on the periods of this group.
    STATUS_REPORT("status-reporter", 0.5, 0.5, ERROR, "send this node's status", START),
    FLUSHED_WAL("flushed-wal", 1, 0, WARN, "store the flushed WAL position"),
    FLUSH_PROBE("flush-probe", 2, 2, INFO, "time a flush", START),
    DISK_RESERVE("raft-space", 0.2, 1, WARN, "check the free disk space", START),
    AUTO_SWITCHOVER("auto-switchover", 1, 5, ERROR, "check whether a switchover is needed", PRIMARY),
    SLOTS("slots", 1, 5, WARN, "synchronize replication slots", START, SETTINGS, PRIMARY),
    SERVER_EDITS("server-edits", 4, 4, WARN, "check the server for configuration changes"),
    SOURCE("source", 0.5, 2, WARN, "check the source", START),
    GUARD_TRIAL("guard-trial", 10, 600, WARN, "measure the guard's stop time"),
    LOAD("load-watch", 1, 4, WARN, "check the protection from PostgreSQL's load"),

    HEALTH("health-monitor", 1, 10, ERROR, "check the server's health", START, SETTINGS, STATUS, SERVER_EDIT),
    FITNESS("fitness-check", 1, 10, WARN, "check whether this node can serve its data"),
    REPAIR("upkeep", 5, 45, WARN, "check and repair the PostgreSQL server", START, SERVER_EDIT),
    PARAMETERS("settings", 5, 120, WARN, "apply the cluster-wide settings", START, SETTINGS),
    ARCHIVE("archive", 0.25, 1, WARN, "reconcile the WAL archive"),
    BACKUPS("backup-schedule", 5, 15, INFO, "check the backup schedule", SETTINGS),
    SERVER_LOG("server-log", 5, 5, WARN, "check the server log", START),
    SOCKET_LINK("socket-link", 2, 2, INFO, "create symbolic link", START),
    SOURCE_ACCESS("source-access", 10, 10, WARN, "check the access rules of the source", START),
    AGENT_CONFIG("config-watch", 5, 5, WARN, "store the agent's active settings"),
    ADDRESSES("known-addresses", 10, 10, WARN, "store the last addresses of the members", START, SETTINGS),
    TRANSPORT("transport", 5, 60, ERROR, "update the agent's TLS state", START, SETTINGS),
    CLIENT_PORT("client-port", 2, 2, WARN, "open an HTTP or role port"),
    PAGE("page-chronicle", 0.5, 0.5, ERROR, "record a sample for the web page's history"),
    FORMAT("format", 2, 60, ERROR, "update the Raft log format"),
    SCHEDULE("schedule", 1, 60, ERROR, "process the scheduled operations", CLUSTER),
    DETACH("release", 0.5, 60, ERROR, "write the state that a detach needs", SETTINGS, CLUSTER),
    STANDBY_IMAGE("standby-image", 10, 60, WARN, "remove the standby image of a major upgrade"),
    RETAINED_RELATIONS("retained-relations", 5, 0, WARN, "decide about retained relation data"),
    OFFLINE_RESTORE("offline-restore", 2, 0, WARN, "complete an interrupted restore", START),
    ADOPTION("adoption", 0.2, 0.2, WARN, "record the adopted server's settings", START),
    CA_ROTATION("ca-rotation", 1, 0, ERROR, "rotate the certificate authority"),
    CERTIFICATES("access", 1, 0, ERROR, "store the revoked client certificates");

    /** These tasks are expensive, and no change of the primary needs them at once. See {@link Scheduler#setOutage}. */
    static final Set<Task> YIELDING = Set.of(HEALTH, FITNESS, REPAIR, PARAMETERS, BACKUPS, AGENT_CONFIG);

    public final Duration shortPeriod;
    final Duration idlePeriod;
    final String thread;
    final Level failureLevel;
    final String purpose;
    final Set<TaskEvent> events;

    Task(String thread, double shortPeriod, double idlePeriod, Level level, String purpose, TaskEvent... events) {
        this.thread = thread;
        this.shortPeriod = Duration.ofMillis(Math.round(shortPeriod * 1000));
        this.idlePeriod = Duration.ofMillis(Math.round(idlePeriod * 1000));
        this.failureLevel = level;
        this.purpose = purpose;
        this.events = Set.of(events);
    }
}
