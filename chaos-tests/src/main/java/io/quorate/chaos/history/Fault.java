package io.quorate.chaos.history;

import java.util.List;
import java.util.Optional;

/**
 * A fault that the nemesis injects into hosts, or heals.
 *
 * @param id the unique ID of the fault, which is the same for its injection and its healing
 * @param keepsMajority true if the remaining nodes are expected to keep serving while the fault lasts
 * @param targets the names of the affected hosts; empty for all hosts
 * @param evidence an observation that shows that the fault took effect, such as a firewall rule's counter or a stopped
 *     process; empty if there is none yet
 */
public record Fault(
        int id, String name, Stage stage, boolean keepsMajority, List<String> targets, Optional<String> evidence)
        implements Operation {
    public Fault {
        targets = List.copyOf(targets);
    }

    /** Whether the fault is being injected or healed. */
    public enum Stage {
        INJECT,
        HEAL
    }

    /** Returns a copy with the given evidence. */
    public Fault withEvidence(String what) {
        return new Fault(id, name, stage, keepsMajority, targets, Optional.of(what));
    }

    /** Returns a copy that represents the healing of this fault. */
    public Fault healed() {
        return new Fault(id, name, Stage.HEAL, keepsMajority, targets, Optional.empty());
    }

    @Override
    public boolean isWrite() {
        return false;
    }

    @Override
    public <R> R accept(Handler<R> handler) {
        return handler.fault(this);
    }
}
