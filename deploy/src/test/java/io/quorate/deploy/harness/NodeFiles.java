package io.quorate.deploy.harness;

import io.quorate.consensus.segments.SharedSegment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Injects faults into the files of a node whose host is stopped or frozen.
 *
 * @param node the directory of the node
 */
public record NodeFiles(Path node) {
    /** Copies the data directory, the Raft log, the state directory and the volume of {@link HostSystems}. */
    public void snapshot() {
        shell("mkdir snapshot && ls >snapshot/.names"
                + " && for each in data raft state disk; do [ ! -e $each ] || cp -a $each snapshot || exit; done");
    }

    /** Restores the snapshot, and removes the directories that a clone or a restore has created since. */
    public void revert() throws IOException {
        SharedSegment.releaseBelow(node);
        shell("rm -rf data raft state disk $(ls | grep -vxFf snapshot/.names) && mv snapshot/* . && rm -r snapshot");
        if (Files.exists(node.resolve("data"))) {
            DataIncarnation.carryOver(node);
        }
    }

    /** Makes the next agent conclude that its host has rebooted. */
    public void forgetBoot() {
        shell("echo earlier boot | tee raft/*/last-run");
    }

    /** Flips a bit in the first entry of the open Raft log segment, or of a closed one if a new term has just begun. */
    public void damageRaftLog() throws IOException {
        Path segment = node.resolve(shell("find raft/*/current -name 'log_*' -size +20c | sort -V | tail -n 1"));
        byte[] content = Files.readAllBytes(segment);
        content[20] ^= 1;
        Files.write(segment, content);
    }

    /** Returns the node's Raft incarnation, which every repair of its Raft log increases. */
    public int raftIncarnation() {
        String number = shell("sed -n s/^raft_incarnation=//p state/initialised");
        return number.isEmpty() ? 1 : Integer.parseInt(number);
    }

    /** Runs a script in the node's directory, and returns its output. */
    public String shell(String script) {
        return ProgramRun.of(
                        Map.of(), Duration.ofMinutes(3), List.of("sh", "-c", "cd '" + node + "' || exit; " + script))
                .checkedOutput();
    }
}
