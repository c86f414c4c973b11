package io.quorate.agent.detach;

import io.quorate.agent.fencing.Guard;
import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.os.RawText;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.ServerAccount;
import io.quorate.agent.postgres.ServerConfig;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.ServerEnd;
import io.quorate.agent.postgres.datadir.ControlData;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ReleaseRecord;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.slots.SlotFiles;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Gives a stopped data directory back: it then starts writable with its own configuration, without Quorate, and agents leave it alone. Whoever
 * asks for it must know that no other node of the cluster serves clients; nothing here can tell. The fence goes last. Until then the directory is
 * the cluster's, and all can be done again. Only while no agent runs.
 */
public final class ReleaseData {
    private static final Duration GUARDS = Duration.ofSeconds(3);

    private final ServerContext on;
    private final Guard guards;
    private final ReleaseRecord record;

    /** Either way. */
    @FunctionalInterface
    private interface Work {
        List<String> run(Deadline deadline) throws IOException, OperationFailed, InterruptedException;
    }

    public ReleaseData(ServerConfig settings, ServerAccount account, ServerProcesses processes, Guard guards) {
        this.on = ServerContext.of(settings, account, processes);
        this.guards = guards;
        this.record = new ReleaseRecord(on.files(), on.writer());
    }

    /** Returns what was done, for people to read. Idempotent. */
    public ActionResult<List<String>> release(Duration deadline) {
        return settle(limit -> giveBack(limit, false), deadline);
    }

    /**
     * The same, also where the owner has started a server before the fence was off. It goes on, and is read-only until it is started again. To be
     * called when the cluster's own has stopped for good.
     */
    public ActionResult<List<String>> releaseUnderServer(Duration deadline) {
        return settle(limit -> giveBack(limit, true), deadline);
    }

    /** Puts the fence back, so that the next agent starts the data as the cluster's. Returns the same. */
    public ActionResult<List<String>> undo(Duration deadline) {
        return settle(this::takeBack, deadline);
    }

    private static ActionResult<List<String>> settle(Work work, Duration deadline) {
        try {
            return ActionResult.done(work.run(Deadline.in(deadline)));
        } catch (OperationFailed e) {
            return ActionResult.failed("release: " + e.getMessage());
        } catch (IOException | UncheckedIOException e) {
            return ActionResult.failed("release: " + e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return ActionResult.failed("release: interrupted");
        }
    }

    private List<String> takeBack(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        requireStopped(deadline);
        requireData();
        if (Files.notExists(on.files().config())) {
            throw new OperationFailed(
                    "this node has never had data of the cluster: 'quorate-agent adopt-check' tells how "
                            + on.files().data() + " can become its own");
        }
        Optional<Long> clusters = DataDirectoryLook.clustersSystem(on.files());
        if (clusters.isPresent() && !clusters.equals(DataDirectoryLook.systemIdentifier(on.files()))) {
            throw new OperationFailed(on.files().data() + " does not hold the cluster's database system, which is "
                    + Long.toUnsignedString(clusters.get()));
        }
        // Also where agents still take the data for the cluster's: earlier releases left them the record, and so does
        // who removes the fence by hand.
        boolean isReleased = !on.fence().isMarked();
        if (isReleased) {
            requireUntouched(deadline);
        }
        on.fence().restore();
        if (isReleased) {
            record.takeBack();
        }
        return List.of(on.files().data() + " is the cluster's again: start the agent");
    }

    /** What was written outside of the cluster lies on the timeline of its primary, where no node could tell it from the cluster's own writes. */
    private void requireUntouched(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        if (record.isStillTrue()) {
            return;
        }
        Optional<String> then = record.checkpoint();
        String what = "nobody knows what was written to " + on.files().data() + " without the cluster";
        if (then.isPresent()) {
            ControlData now = on.programs().controlData(on.files().data(), deadline);
            what = on.files().data() + " was started since it was given back (last checkpoint then: " + then.get()
                    + "; now: " + now.checkpoint() + ")";
        }
        throw new OperationFailed(what
                + ". No node could tell what was written there from the cluster's own writes. To have this node follow the primary,"
                + " move the directory aside and start the agent. To keep what was written, found the cluster anew on this"
                + " directory, with postgres.adopt set to true");
    }

    private List<String> giveBack(Deadline deadline, boolean mayRun)
            throws IOException, OperationFailed, InterruptedException {
        if (!mayRun) {
            requireStopped(deadline);
        }
        List<String> done = new ArrayList<>();
        // At their deadline they would end the next server, whoever starts it, and put the fence back.
        if (guards.isThere()) {
            done.add("ended the guards, with the deadline that they had");
        }
        if (!guards.leave(GUARDS)) {
            throw new OperationFailed("a guard does not end");
        }
        requireData();
        if (!on.fence().isMarked() && !on.incarnation().isOfThisDirectory()) {
            done.add(on.files().data() + " has no fence of Quorate's: nothing was changed there");
            return done;
        }
        requireWhole();
        List<Long> unused = on.programs().endLeftOver(deadline);
        ControlData control = on.programs().controlData(on.files().data(), deadline);
        if (on.processes().all().isEmpty()) {
            dropSlots(done);
        }
        tellSlots(done);
        List<Timeline> orphans = on.history().removeOrphans(control.checkpoint().timeline());
        if (!orphans.isEmpty()) {
            done.add("removed the empty history files of timelines " + orphans);
        }
        forgetLastStart();
        setSettingsAside(done);
        tellAgents(control);
        on.fence().removeForGood();
        tellResult(control, done);
        return done;
    }

    /** 'pg_ctl restart' repeats it: the server would have the agent's configuration, and be taken for one that an agent has started. */
    private void forgetLastStart() throws IOException {
        Path options = on.files().data().resolve("postmaster.opts");
        if (DataDirectoryLook.isThere(options)
                && RawText.read(options)
                        .contains(RawText.of("config_file=" + on.files().config()))) {
            on.writer().delete(options);
        }
    }

    /** While the record of their incarnation is there, the next agent takes the data for its own. */
    private void tellAgents(ControlData control) throws OperationFailed {
        try {
            if (on.fence().isMarked()) {
                Optional<String> unused = on.incarnation().read();
                record.write(control);
            } else {
                // Somebody may have started them without it.
                record.forget();
            }
            on.incarnation().remove();
        } catch (IOException e) {
            throw new OperationFailed("agents cannot be told to leave the data alone (" + e + "): have "
                    + on.files().state() + " writable. Or copy the data to another place, and remove standby.signal and"
                    + " recovery.signal from the copy");
        }
    }

    private void requireStopped(Deadline deadline) throws OperationFailed, InterruptedException {
        if (!new ServerEnd(on).running(deadline).isEmpty()) {
            throw new OperationFailed(
                    "a server runs in " + on.files().data() + ": stop the agent and the server first");
        }
    }

    private void requireData() throws OperationFailed {
        if (DataDirectoryLook.majorVersion(on.files().data()).isEmpty()) {
            throw new OperationFailed(Staging.displaced(on.files())
                    .map(place -> "a replacement of the data was interrupted, and has left them in " + place
                            + ": start the agent once, which puts them in their place")
                    .orElse(on.files().data() + " is no data directory of PostgreSQL: it has no PG_VERSION"));
        }
    }

    private void requireWhole() throws IOException, OperationFailed {
        DataDirectory state = DataDirectoryLook.state(on.files(), on.rejoin());
        if (state != DataDirectory.PRESENT) {
            throw new OperationFailed("the data directory " + on.files().data() + " is " + state
                    + on.rejoin().operation().map(name -> " (" + name + ")").orElse("")
                    + ": it cannot be started by anybody; release another node's");
        }
    }

    private void dropSlots(List<String> done) throws IOException {
        SlotFiles slots = new SlotFiles(on.files().data(), on.writer());
        List<String> dropped = slots.dropNodes();
        if (!dropped.isEmpty()) {
            done.add("dropped the slots that kept WAL for the other nodes: " + String.join(", ", dropped));
        }
    }

    private void tellSlots(List<String> done) throws IOException {
        for (String slot : new SlotFiles(on.files().data(), on.writer()).names()) {
            done.add("the slot " + slot + " stays, and keeps WAL until its consumer has read it; if nobody does:"
                    + " SELECT pg_drop_replication_slot('" + slot + "')");
        }
    }

    /** They are there for the data's owner to read, and no more for a next founding. */
    private void setSettingsAside(List<String> done) throws IOException {
        Path copy = on.files().settingsCopy();
        if (Files.exists(copy)) {
            Path aside = Files.move(
                    copy, copy.resolveSibling(copy.getFileName() + ".released"), StandardCopyOption.REPLACE_EXISTING);
            done.add("what 'clusterctl settings' showed for all nodes is in " + aside
                    + ", and in force no more: take what the server still needs into its own configuration");
        }
    }

    private void tellResult(ControlData control, List<String> done) {
        done.add("took the standing fence off " + on.files().data()
                + ": the next start is writable, on the timeline on which it was");
        done.add("its configuration is postgresql.conf and pg_hba.conf in the data directory (or where your service"
                + " keeps them); changes made under Quorate are in "
                + on.settings().userConfig() + " and " + on.settings().userHba());
        boolean isDown = on.processes().all().isEmpty();
        if (isDown && !control.isShutDownAsPrimary()) {
            done.add("it was not stopped as a primary (its state is '" + control.state()
                    + "'): writes that only the last primary holds are not in it");
        }
        if (!isDown) {
            done.add(
                    "somebody has started the server meanwhile, behind the fence: it is read-only until it is started again");
        }
    }
}
