package io.quorate.consensus.ratis;

import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.RenewLease;
import io.quorate.consensus.command.ClusterCommand.RenewLeaseFor;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Selects the log entries that advance the {@link LogMarker}. A renewal that repeats the previous command changes neither
 * the duration of the lease nor the pause, so an idle cluster needs no additional flush. Not thread-safe.
 */
final class MarkedEntries {
    private Optional<ClusterCommand> lastRenewal = Optional.empty();
    private long lastIndex = -1;
    private long lastTerm;

    /** Returns true if the entry must be marked. Call this method with the entries in the order of the log. */
    boolean includes(LogEntryProto entry) {
        if (entry.getIndex() <= lastIndex || entry.getTerm() != lastTerm) {
            lastRenewal = Optional.empty();
        }
        lastIndex = entry.getIndex();
        lastTerm = entry.getTerm();
        if (!entry.hasStateMachineLogEntry()) {
            return entry.hasConfigurationEntry();
        }
        Optional<ClusterCommand> previous = lastRenewal;
        try {
            ClusterCommand command = CommandCodec.decode(
                    entry.getStateMachineLogEntry().getLogData().toByteArray());
            if (command instanceof ClusterCommand.Observe) {
                return false;
            }
            lastRenewal = withoutProgress(command);
        } catch (CodecException ofLaterVersion) {
            lastRenewal = Optional.empty();
        }
        return lastRenewal.isEmpty() || !lastRenewal.equals(previous);
    }

    /** Returns a renewal without the fields that change every time, or empty for any other command. */
    private static Optional<ClusterCommand> withoutProgress(ClusterCommand command) {
        if (command instanceof RenewLease renewal) {
            return Optional.of(
                    new RenewLease(renewal.holder(), renewal.epoch(), Optional.empty(), renewal.resumeNumber()));
        }
        if (command instanceof RenewLeaseFor renewal) {
            return Optional.of(
                    new RenewLeaseFor(renewal.holder(), renewal.epoch(), 0, renewal.duration(), Optional.empty()));
        }
        return Optional.empty();
    }
}
