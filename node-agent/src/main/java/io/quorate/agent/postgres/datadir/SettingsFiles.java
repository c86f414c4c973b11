package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.SmallFiles;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Stores three versions of the cluster-wide parameters: the one that this node's server reads, the one that it last
 * started with, and the one that it rejected. This class is thread-safe, because a server start and a settings change
 * can run concurrently.
 */
public final class SettingsFiles {
    private final ServerFiles files;
    private final DurableFiles writer;
    private volatile SettingsVersion recorded = SettingsVersion.NONE;

    public SettingsFiles(ServerFiles files, DurableFiles writer) {
        this.files = files;
        this.writer = writer;
    }

    /** Remembers the version that the cluster has recorded, so that the next server start uses it. */
    public void recorded(SettingsVersion version) {
        recorded = version;
    }

    public SettingsVersion recorded() {
        return recorded;
    }

    /** Returns the parameters that the server reads, or an empty string if none have been written yet. */
    public synchronized String current() throws IOException {
        return read(files.settings());
    }

    /** Creates an empty parameter file if none exists yet, because PostgreSQL logs a missing file at every reload. */
    public synchronized void createIfMissing() throws IOException {
        put(current());
    }

    public synchronized void put(String text) throws IOException {
        writer.makeDirectory(files.state());
        writer.writeChanged(files.settings(), text);
    }

    /** Returns the parameters that the server last started with, or an empty string before the first start. */
    public synchronized String started() throws IOException {
        return read(files.startedSettings());
    }

    public synchronized void startedWith(String text) throws IOException {
        writer.writeChanged(files.startedSettings(), text);
    }

    /** Records that the server rejected these parameters. They are not tried again until the parameters change. */
    public synchronized void refuse(String text, String reason) throws IOException {
        writer.write(files.refusedSettings(), "# " + reason.replaceAll("\\s+", " ") + "\n" + text);
    }

    /** Returns the reason why the server rejected these parameters, or empty if it has not rejected them. */
    public synchronized Optional<String> refusal(String text) throws IOException {
        String refused = read(files.refusedSettings());
        int end = refused.indexOf('\n');
        return end > 0 && refused.substring(end + 1).equals(text)
                ? Optional.of(refused.substring(2, end))
                : Optional.empty();
    }

    private static String read(Path file) throws IOException {
        return Files.exists(file) ? new String(SmallFiles.readAllBytes(file), StandardCharsets.UTF_8) : "";
    }
}
