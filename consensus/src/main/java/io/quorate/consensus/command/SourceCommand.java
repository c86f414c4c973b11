package io.quorate.consensus.command;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceLogin;
import io.quorate.consensus.model.SourceServer;
import java.util.List;

/** A command that concerns the source of a standby cluster. */
public sealed interface SourceCommand extends ClusterCommand.Standby {
    /** The first format version that supports standby clusters. */
    int FORMAT = 10;

    /** Returns the first format version that can record the source. */
    static int formatOf(Source source) {
        return source.login().equals(SourceLogin.UNSPECIFIED) ? FORMAT : SourceLogin.FORMAT;
    }

    /** Returns the last epoch that the proposer knew, so that a delayed command is rejected. */
    Epoch lastEpoch();

    @Override
    default int formatVersion() {
        return FORMAT;
    }

    @Override
    default <R> R accept(CommandHandler<R> handler) {
        return handler.source(this);
    }

    /**
     * Demotes the cluster, or changes the source of a standby cluster.
     *
     * @param sourceHasPrimary true if the source accepts writes already, so that it waits for no shutdown checkpoint
     */
    record Follow(Epoch lastEpoch, Source source, boolean sourceHasPrimary) implements SourceCommand {
        @Override
        public int formatVersion() {
            return formatOf(source);
        }
    }

    /** Records the source host from which the nodes stream, or which can take over in a demotion. */
    record Report(Epoch lastEpoch, long systemIdentifier, SourceServer server) implements SourceCommand {
        @Override
        public int formatVersion() {
            return server.isRelay() || server.hasUnlistedPrimary() ? SourceServer.RELAY_FORMAT : FORMAT;
        }
    }

    /**
     * Grants the first lease of a standby cluster.
     *
     * @param copies the new lease holder, followed by the nodes with the same WAL, which can replace it before its epoch is
     *     established
     * @param isConfirmed true if only the operator's confirmation shows that the source is off
     */
    record Promote(Epoch lastEpoch, List<Promise> copies, boolean isConfirmed, long lostBytes, String reason)
            implements SourceCommand {
        public Promote {
            copies = List.copyOf(copies);
        }
    }

    /** Removes the hosts of a former source, which also cancels a demotion. */
    record Forget(Epoch lastEpoch) implements SourceCommand {}
}
