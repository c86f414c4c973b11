package io.quorate.agent.feature.detach;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Reads and writes the file {@code released} in the state directory, which records that the cluster was detached. The
 * next agent on this node needs it because no other node may be left to report that. Writes are durable. A file that
 * cannot be parsed causes an IOException and is never treated as absent.
 */
public final class DetachFile {
    private static final String HERE = "here";
    private static final String ELSEWHERE = "elsewhere";
    private static final String DONE = "done";
    private static final String TO_DO = "to do";

    private final DurableFiles writer = DurableFiles.ofAgent();
    private final Path file;

    public DetachFile(Path stateDirectory) {
        this.file = stateDirectory.resolve("released");
    }

    /**
     * The record that this node's cluster was detached.
     *
     * @param holder the node whose data was handed back to the operator
     * @param isHere true if that node is this node
     * @param isDone true if nothing of the cluster runs on this node any more, and the fence has been removed from the
     *     detached data
     */
    public record Note(NodeId holder, String requestedBy, boolean isHere, boolean isDone) {

        public Note done() {
            return new Note(holder, requestedBy, isHere, true);
        }
    }

    /** Returns the settings that a detach of this node's server returns to. */
    AdoptionSettings adoptionSettings() {
        return new AdoptionSettings(file.resolveSibling("postgres"));
    }

    /** Returns true if the file may exist. The file is not read. */
    public boolean exists() {
        return !Files.notExists(file);
    }

    public Optional<Note> read() throws IOException {
        return StateFile.failIfDamaged(file, UTF_8, DetachFile::parse);
    }

    private static Note parse(String text) {
        List<String> lines = text.lines().toList();
        boolean isWhole = lines.size() == 4
                && NodeId.isValid(lines.get(0))
                && List.of(HERE, ELSEWHERE).contains(lines.get(2))
                && List.of(DONE, TO_DO).contains(lines.get(3));
        if (!isWhole) {
            throw new IllegalArgumentException("expected four lines (a node name, a requester, '" + HERE + "' or '"
                    + ELSEWHERE + "', and '" + DONE + "' or '" + TO_DO + "'), found " + lines);
        }
        return new Note(new NodeId(lines.get(0)), lines.get(1), HERE.equals(lines.get(2)), DONE.equals(lines.get(3)));
    }

    public void write(Note note) throws IOException {
        writer.write(
                file,
                String.join(
                        "\n",
                        note.holder().name(),
                        note.requestedBy().replace('\n', ' '),
                        note.isHere() ? HERE : ELSEWHERE,
                        note.isDone() ? DONE : TO_DO,
                        ""));
    }
}
