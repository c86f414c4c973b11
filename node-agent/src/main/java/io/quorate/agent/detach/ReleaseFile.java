package io.quorate.agent.detach;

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
 * What the next agent of this node has to know when the cluster has ended, since nobody may be left to tell it: the file {@code released} in the
 * state directory. Durable when written; one that cannot be understood is an IOException, never "not there".
 */
public final class ReleaseFile {
    private static final String HERE = "here";
    private static final String ELSEWHERE = "elsewhere";
    private static final String DONE = "done";
    private static final String TO_DO = "to do";

    private final DurableFiles writer = DurableFiles.ofAgent();
    private final Path file;

    public ReleaseFile(Path stateDirectory) {
        this.file = stateDirectory.resolve("released");
    }

    /**
     * The end of this node's cluster.
     *
     * @param holder whose data went back to their owner
     * @param isHere this node is that one
     * @param isDone nothing of the cluster runs here any more, and the owner's data have no fence
     */
    public record Note(NodeId holder, String requestedBy, boolean isHere, boolean isDone) {

        public Note done() {
            return new Note(holder, requestedBy, isHere, true);
        }
    }

    /** As far as can be told without reading it. */
    public boolean isThere() {
        return !Files.notExists(file);
    }

    public Optional<Note> read() throws IOException {
        return StateFile.failIfDamaged(file, UTF_8, ReleaseFile::parse);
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
