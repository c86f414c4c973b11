package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.DurableFiles;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The parameters that are the same on all nodes, as this node's server reads them, as it last started with them, and as it did not take
 * them. Thread-safe: a start and a change may meet.
 */
public final class SettingsFiles {
    private final ServerFiles files;
    private final DurableFiles writer;
    private volatile SettingsVersion recorded = SettingsVersion.NONE;

    public SettingsFiles(ServerFiles files, DurableFiles writer) {
        this.files = files;
        this.writer = writer;
    }

    /** The cluster has recorded this version: the next start is to have it. */
    public void recorded(SettingsVersion version) {
        recorded = version;
    }

    public SettingsVersion recorded() {
        return recorded;
    }

    /** What the server reads; empty before the first. */
    public synchronized String current() throws IOException {
        return read(files.settings());
    }

    /** Before the first settings: PostgreSQL logs at each reading that a file is not there. */
    public synchronized void makeMissing() throws IOException {
        put(current());
    }

    public synchronized void put(String text) throws IOException {
        writer.makeDirectory(files.state());
        writer.writeChanged(files.settings(), text);
    }

    /** What it last came up with; empty before the first. */
    public synchronized String started() throws IOException {
        return read(files.startedSettings());
    }

    public synchronized void startedWith(String text) throws IOException {
        writer.writeChanged(files.startedSettings(), text);
    }

    /** It is not tried again until there are other ones. */
    public synchronized void refuse(String text, String reason) throws IOException {
        writer.write(files.refusedSettings(), "# " + reason.replaceAll("\\s+", " ") + "\n" + text);
    }

    /** Why the server does not take these; empty when nothing speaks against them. */
    public synchronized Optional<String> refusal(String text) throws IOException {
        String refused = read(files.refusedSettings());
        int end = refused.indexOf('\n');
        return end > 0 && refused.substring(end + 1).equals(text)
                ? Optional.of(refused.substring(2, end))
                : Optional.empty();
    }

    private static String read(Path file) throws IOException {
        return Files.exists(file) ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8) : "";
    }
}
