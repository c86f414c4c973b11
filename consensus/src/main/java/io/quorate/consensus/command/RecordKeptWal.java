package io.quorate.consensus.command;

import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/**
 * Records whether a node keeps acknowledged commits that the primary may lack, so that the status shows that even while
 * the node is down. This command is idempotent.
 *
 * @param incomplete the timeline that lacks the commits, which stays marked in the history
 * @param position the node's acknowledged position, if the next election can still wait for it
 */
public record RecordKeptWal(NodeId node, boolean isKept, Optional<Timeline> incomplete, Optional<WalPosition> position)
        implements ClusterCommand.Repair {
    public RecordKeptWal(NodeId node, boolean isKept, Optional<Timeline> incomplete) {
        this(node, isKept, incomplete, Optional.empty());
    }

    public Acknowledgements appliedTo(Acknowledgements before) {
        return incomplete.map(before::withIncomplete).orElse(before).withKept(node, isKept);
    }

    @Override
    public int formatVersion() {
        return Acknowledgements.FORMAT;
    }

    @Override
    public <R> R accept(CommandHandler<R> handler) {
        return handler.recordKeptWal(this);
    }
}
