package io.quorate.agent.network.peer;

import io.quorate.agent.os.DurableFiles;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The operator's request to keep the current storage format, so that a downgrade stays possible. A node with a hold reports that it supports
 * no later format, which agents of every version respect. The request is a file, because older agents reject an unknown setting.
 */
public record FormatHold(Path stateDirectory) {
    public void set(boolean isHeld) throws IOException {
        if (isHeld) {
            DurableFiles.ofAgent().write(file(), "");
        } else {
            DurableFiles.ofAgent().delete(file());
        }
    }

    /** Returns the note for the node's status if there is a hold, or if that cannot be determined. */
    public List<Remark> notes() {
        return Files.notExists(file())
                ? List.of()
                : List.of(
                        ProblemCode.FORMAT_HELD.remark(
                                "this node holds back newer storage formats: run 'quorate-agent hold-format --end' on it when you no longer need to downgrade"));
    }

    private Path file() {
        return stateDirectory.resolve("hold-format");
    }
}
