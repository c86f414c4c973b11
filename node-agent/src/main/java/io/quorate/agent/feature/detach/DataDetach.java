package io.quorate.agent.feature.detach;

import io.quorate.agent.core.fencing.Guard;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.RawText;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.config.DebianServer;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.ServerExitCheck;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.DetachRecord;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.repair.DebianRegistration;
import io.quorate.agent.postgres.slots.SlotFiles;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Detaches a stopped data directory from Quorate. It then starts writable with its own configuration, and agents no
 * longer touch it. The caller must know that no other node of the cluster is serving clients, because this class cannot
 * check that. The fence is removed last; until then the directory belongs to the cluster, and every step can be
 * repeated. Must be used only while no agent is running.
 */
public final class DataDetach {
    private static final Duration GUARD_STOP_TIMEOUT = Duration.ofSeconds(3);

    private final ServerContext context;
    private final Guard guards;
    private final DetachRecord record;
    private final DetachChanges changes;
    private final Path debianRoot;

    /** Performs either the detach or its undo. */
    @FunctionalInterface
    private interface Work {
        List<String> run(Deadline deadline) throws IOException, OperationFailed, InterruptedException;
    }

    public DataDetach(ServerConfig settings, ServerAccount account, ServerProcesses processes, Guard guards) {

        this(settings, account, processes, guards, DebianServer.defaultRoot());
    }

    DataDetach(ServerConfig settings, ServerAccount account, ServerProcesses processes, Guard guards, Path debianRoot) {
        this.context = ServerContext.of(settings, account, processes);
        this.guards = guards;
        this.record = new DetachRecord(context.files(), context.writer());
        this.changes = new DetachChanges(context);
        this.debianRoot = debianRoot;
    }

    /** Returns the messages of the last detach, or none if an earlier version of Quorate performed it. */
    public List<String> lastReport() throws IOException {
        return changes.savedReport();
    }

    /** Detaches the data directory, and returns messages that describe what was done. The operation is idempotent. */
    public ActionResult<List<String>> detach(Duration deadline) {
        return runAndCatch(limit -> detachData(limit, false), deadline);
    }

    /**
     * Detaches the data directory even if the operator has started a server before the fence was removed. That server
     * keeps running, and is read-only until it is restarted. Must be called only after the cluster's own server has
     * stopped permanently.
     */
    public ActionResult<List<String>> detachWithRunningServer(Duration deadline) {
        return runAndCatch(limit -> detachData(limit, true), deadline);
    }

    /**
     * Restores the fence, so that the next agent starts the data as the cluster's. Returns messages that describe what
     * was done.
     */
    public ActionResult<List<String>> undo(Duration deadline) {
        return runAndCatch(this::reattach, deadline);
    }

    private static ActionResult<List<String>> runAndCatch(Work work, Duration deadline) {
        try {
            return ActionResult.done(work.run(Deadline.in(deadline)));
        } catch (OperationFailed e) {
            return ActionResult.failed("detach: " + e.getMessage());
        } catch (IOException | UncheckedIOException e) {
            return ActionResult.failed("detach: " + e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return ActionResult.failed("detach: interrupted");
        }
    }

    private List<String> reattach(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        requireStopped(deadline);
        requireData();
        if (Files.notExists(context.files().config())) {
            throw new OperationFailed(
                    "this node has never held the cluster's data; 'quorate-agent adopt-check' shows how "
                            + context.files().data() + " can be adopted");
        }
        Optional<Long> clusterSystem = DataDirectoryProbe.clusterSystemIdentifier(context.files());
        if (clusterSystem.isPresent() && !clusterSystem.equals(DataDirectoryProbe.systemIdentifier(context.files()))) {
            throw new OperationFailed(context.files().data()
                    + " does not contain the cluster's database system, whose system identifier is "
                    + Long.toUnsignedString(clusterSystem.get()));
        }
        // Go by the fence, even if agents still treat the data as the cluster's. Earlier Quorate versions left the
        // incarnation record in place, and so does removing the fence manually.
        boolean isDetached = !context.fence().isMarked();
        if (isDetached) {
            requireUntouched(deadline);
        }
        revertChanges();
        context.fence().restore();
        if (isDetached) {
            record.restoreIncarnation();
        }
        return List.of(context.files().data() + " belongs to the cluster again; start the agent");
    }

    /**
     * Reverts what a complete or interrupted detach changed in the data directory. Changes from before the last start of
     * a server are left alone, because the directory may have been edited or replaced since.
     */
    private void revertChanges() throws IOException {
        if (record.isDataUnchanged()) {
            changes.revert();
        }
    }

    /**
     * Fails if a server may have run on the data since the detach. Writes made outside the cluster are on the primary's
     * timeline, where no node could distinguish them from the cluster's own writes.
     */
    private void requireUntouched(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        if (record.isDataUnchanged()) {
            return;
        }
        Optional<String> then = record.checkpoint();
        String what =
                "could not determine what was written to " + context.files().data() + " outside the cluster";
        if (then.isPresent()) {
            ControlData now = context.programs().controlData(context.files().data(), deadline);
            what = "a server was started on " + context.files().data()
                    + " after it was detached (last checkpoint then: " + then.get() + "; now: " + now.checkpoint()
                    + ")";
        }
        throw new OperationFailed(what
                + ". No node could distinguish those writes from the cluster's own. To make this node a standby of the primary,"
                + " move the directory away and start the agent. To keep those writes instead of the cluster's data, start the agent and run"
                + " 'clusterctl restore --directory " + context.files().data() + " --node "
                + context.settings().node() + "'");
    }

    private List<String> detachData(Deadline deadline, boolean mayRun)
            throws IOException, OperationFailed, InterruptedException {
        if (!mayRun) {
            requireStopped(deadline);
        }
        List<String> done = new ArrayList<>();
        // At their deadline the guards would kill the next server, regardless of who starts it, and restore the fence.
        if (guards.exists()) {
            done.add("stopped the guards and removed their deadline");
        }
        if (!guards.stopAndWait(GUARD_STOP_TIMEOUT)) {
            throw new OperationFailed("could not stop a guard process");
        }
        requireData();
        if (!context.fence().isMarked() && !context.incarnation().isOfThisDirectory()) {
            done.add(context.files().data() + " has no Quorate fence; nothing was changed");
            return done;
        }
        requireCompleteData();
        var _ = context.programs().killLeftOver();
        ControlData control = context.programs().controlData(context.files().data(), deadline);
        if (context.processes().all().isEmpty()) {
            dropSlots(done);
        }
        reportSlots(done);
        List<Timeline> orphans =
                context.history().removeOrphans(control.checkpoint().timeline());
        if (!orphans.isEmpty()) {
            done.add("removed the empty history files of timelines " + orphans);
        }
        forgetLastStart();
        // A start lock may be the only fence, and it is in a file that the next steps rewrite.
        context.fence().unlockStarts();
        revertChanges();
        // The changes of an earlier detach must be forgotten before the record says that they belong to this data.
        changes.begin();
        recordDetach(control);
        done.addAll(new DebianRegistration(context.files().data(), debianRoot).register());
        List<String> standalone = new StandaloneServer(context, changes, debianRoot).prepare(deadline);
        reportResult(control, done);
        done.addAll(standalone);
        // The operator may ask for the report after this process has exited.
        changes.saveReport(done);
        context.fence().removePermanently();
        return done;
    }

    /**
     * Deletes the options of the last start. Otherwise 'pg_ctl restart' would reuse the agent's configuration, and the
     * server would be mistaken for one that an agent has started.
     */
    private void forgetLastStart() throws IOException {
        Path options = context.files().data().resolve("postmaster.opts");
        if (DataDirectoryProbe.exists(options)
                && RawText.read(options)
                        .contains(RawText.of("config_file=" + context.files().config()))) {
            context.writer().delete(options);
        }
    }

    /**
     * Records the detach and removes the incarnation record. While that record exists, the next agent treats the data
     * as its own.
     */
    private void recordDetach(ControlData control) throws OperationFailed {
        try {
            if (context.fence().isMarked()) {
                var _ = context.incarnation().read();
                record.write(control);
            } else {
                // A server may have been started on the data while the fence was missing.
                record.delete();
            }
            context.incarnation().remove();
        } catch (IOException e) {
            throw new OperationFailed("could not record that agents must no longer use the data (" + e + "); make "
                    + context.files().state()
                    + " writable. Alternatively, copy the data to another directory, and remove standby.signal and"
                    + " recovery.signal from the copy");
        }
    }

    private void requireStopped(Deadline deadline) throws OperationFailed, InterruptedException {
        if (!new ServerExitCheck(context).running(deadline).isEmpty()) {
            throw new OperationFailed(
                    "a server is running in " + context.files().data() + "; stop the agent and the server first");
        }
    }

    private void requireData() throws OperationFailed {
        if (DataDirectoryProbe.majorVersion(context.files().data()).isEmpty()) {
            throw new OperationFailed(Staging.displaced(context.files())
                    .map(directory -> "a data replacement was interrupted, and left the data in " + directory
                            + "; start the agent once to move it back")
                    .orElse(context.files().data() + " is not a PostgreSQL data directory: it has no PG_VERSION"));
        }
    }

    private void requireCompleteData() throws IOException, OperationFailed {
        DataDirectory state = DataDirectoryProbe.state(context.files(), context.rejoin());
        if (state != DataDirectory.PRESENT) {
            throw new OperationFailed("the data directory " + context.files().data() + " is " + state
                    + context.rejoin()
                            .operation()
                            .map(name -> " (" + name + ")")
                            .orElse("") + ", so no server can be started on it; detach another node's data instead");
        }
    }

    private void dropSlots(List<String> done) throws IOException {
        SlotFiles slots = new SlotFiles(context.files().data(), context.writer());
        List<String> dropped = slots.dropNodeSlots();
        if (!dropped.isEmpty()) {
            done.add("dropped the replication slots that retained WAL for the other nodes: "
                    + String.join(", ", dropped));
        }
    }

    private void reportSlots(List<String> done) throws IOException {
        for (String slot : new SlotFiles(context.files().data(), context.writer()).names()) {
            done.add("replication slot " + slot
                    + " is kept, and retains WAL until its consumer has read it; if it has no consumer, run"
                    + " SELECT pg_drop_replication_slot('" + slot + "')");
        }
    }

    private void reportResult(ControlData control, List<String> done) {
        done.add("removed the standing fence from " + context.files().data()
                + "; the next start accepts writes, on the same timeline");
        boolean isDown = context.processes().all().isEmpty();
        if (isDown && !control.isShutDownAsPrimary()) {
            done.add("the server was not shut down as a primary (its state is '" + control.state()
                    + "'), so it lacks any writes that only the last primary has");
        }
        if (!isDown) {
            done.add("a server was started while the fence was still in place; it is read-only until it is restarted");
        }
    }
}
