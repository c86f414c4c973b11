package io.quorate.agent.feature.backup.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.agent.feature.backup.model.RepositoryHealth.Detected;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.consensus.model.ClusterState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Stores what this node knows about one stanza, in its state directory.
 *
 * <p>An empty mount point looks like a new repository, so the repository cannot show whether a stanza may be created. A
 * node needs a permission, which it receives when it validates a change of the cluster-wide parameters that introduces
 * the stanza. A node without any record (upgraded, rebuilt or restored) therefore never creates one. The record is not
 * part of the parameters, because released agents stop taking backups when they find an unknown parameter.
 */
public final class StanzaRecord {
    /**
     * How long the permission to create the stanza lasts. The primary creates it within seconds; the limit protects a
     * node that went down before it learned of that.
     */
    private static final Duration PERMISSION_LIFETIME = Duration.ofHours(1);

    private static final String PERMITTED = "permitted";
    private static final String EXISTS = "exists";
    private static final String NEWEST = "newest_backup";
    private static final String ABANDONED = "abandoned_backup";
    private static final String LOST = "lost_backup";
    private static final String GAPS = "gaps";

    private final ServerContext context;
    private final Path directory;

    public StanzaRecord(ServerContext context, BackupPlan plan) {
        this.context = context;
        this.directory = context.files().state().resolve("stanzas").resolve(plan.stanzaId());
    }

    /** Allows this node to create the stanza, unless it is known to have existed. */
    public void permitCreation(Instant now) throws IOException {
        write(PERMITTED, List.of(new Detected<>(PERMITTED, now)));
    }

    /**
     * Keeps the permission valid in a standby cluster, which has no primary that could use it. If the cluster has never had a
     * primary, it cannot have lost its stanza, so nodes that join later get the permission too.
     */
    public void renewUntilPromotion(Instant now) throws IOException {
        ClusterState state = context.cluster().get().orElse(ClusterState.EMPTY);
        if (state.isFollowing()
                && read(EXISTS).isEmpty()
                && (!state.hasHadLease() || !read(PERMITTED).isEmpty())) {
            permitCreation(now);
        }
    }

    public boolean mayCreate(Instant now) throws IOException {
        return read(EXISTS).isEmpty()
                && read(PERMITTED).stream()
                        .anyMatch(
                                entry -> Duration.between(entry.at(), now).abs().compareTo(PERMISSION_LIFETIME) < 0);
    }

    /** Records that this node or another one has seen the stanza, and the newest intact backup in it. */
    public void noteExisting(Optional<String> newestBackup, Instant now) throws IOException {
        if (read(EXISTS).isEmpty()) {
            write(EXISTS, List.of(new Detected<>(EXISTS, now)));
        }
        if (newestBackup.isPresent() && newestBackup.get().compareTo(label(NEWEST)) > 0) {
            write(NEWEST, List.of(new Detected<>(newestBackup.get(), now)));
        }
    }

    /** Returns the newest backup that any node has seen. The repository must contain it or a later one. */
    Optional<String> expectedBackup() throws IOException {
        String newest = label(NEWEST);
        return newest.compareTo(label(ABANDONED)) > 0 ? Optional.of(newest) : Optional.empty();
    }

    /** Records that an operator has abandoned the backups of a lost repository. */
    public void abandonBackups() throws IOException {
        write(ABANDONED, read(NEWEST));
        forgetLostBackup();
    }

    Optional<Detected<String>> lostBackup() throws IOException {
        return read(LOST).stream().findFirst();
    }

    void noteLostBackup(String label, Instant now) throws IOException {
        if (!label(LOST).equals(label)) {
            write(LOST, List.of(new Detected<>(label, now)));
        }
    }

    public void forgetLostBackup() throws IOException {
        write(LOST, List.of());
    }

    /** Replaces the known gaps, and returns when each of them was first found. */
    List<Instant> noteGaps(List<String> gaps, Instant now) throws IOException {
        List<Detected<String>> known = read(GAPS);
        List<Detected<String>> all = gaps.stream()
                .map(gap -> known.stream()
                        .filter(entry -> entry.fault().equals(gap))
                        .findFirst()
                        .orElse(new Detected<>(gap, now)))
                .toList();
        write(GAPS, all);
        return all.stream().map(Detected::at).toList();
    }

    private String label(String name) throws IOException {
        return read(name).stream().findFirst().map(Detected::fault).orElse("");
    }

    /**
     * Reads the entries of one file, each a line with a time and a text. Other lines are ignored, so a damaged file
     * never grants the permission.
     */
    private List<Detected<String>> read(String name) throws IOException {
        return StateFile.skipDamagedLines(directory.resolve(name), ISO_8859_1, StanzaRecord::parse);
    }

    private static Optional<Detected<String>> parse(String line) {
        String[] fields = line.split(" ", 2);
        return line.matches("[0-9]{1,12} .+")
                ? Optional.of(new Detected<>(fields[1], Instant.ofEpochSecond(Long.parseLong(fields[0]))))
                : Optional.empty();
    }

    private void write(String name, List<Detected<String>> entries) throws IOException {
        // Several threads write these files, each through its own instance.
        synchronized (StanzaRecord.class) {
            if (!read(name).equals(entries)) {
                context.writer().makeDirectory(context.files().state().resolve("stanzas"));
                context.writer().makeDirectory(directory);
                context.writer()
                        .write(
                                directory.resolve(name),
                                entries.stream()
                                        .map(entry -> entry.at().getEpochSecond() + " " + entry.fault() + "\n")
                                        .collect(Collectors.joining()));
            }
        }
    }
}
