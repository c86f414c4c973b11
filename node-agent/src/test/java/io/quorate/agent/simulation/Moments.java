package io.quorate.agent.simulation;

import io.quorate.consensus.command.ActivatePolicy;
import io.quorate.consensus.command.ChangePolicy;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.function.Consumer;

/** Notifies a listener whenever a {@link Moment} occurs. */
final class Moments implements Invariant {
    private final Consumer<Moment> listener;
    private Duration lastDuration = Duration.ZERO;

    Moments(Consumer<Moment> listener) {
        this.listener = listener;
    }

    @Override
    public void promotionCalled(NodeId node, Epoch epoch) {
        listener.accept(Moment.PROMOTION);
    }

    @Override
    public void becameWritable(SimPostgres primary) {
        listener.accept(Moment.WRITABLE);
    }

    @Override
    public void restartStepCompleted(Moment step) {
        listener.accept(step);
    }

    @Override
    public void policyStepCompleted(Moment step) {
        listener.accept(step);
    }

    @Override
    public void admitted(SimPostgres server) {
        if (server.isWritable()) {
            listener.accept(Moment.ADMISSION);
        }
    }

    @Override
    public void committed(ClusterCommand command) {
        if (command instanceof ClusterCommand.GrantLease || command instanceof SourceCommand.Promote) {
            listener.accept(Moment.GRANT);
        } else if (command instanceof ClusterCommand.ExpireLease) {
            listener.accept(Moment.EXPIRY);
        } else if (command instanceof DoubtLease) {
            listener.accept(Moment.DOUBT);
        } else if (command instanceof ClusterCommand.ReleaseLease || command instanceof SourceCommand.Follow) {
            listener.accept(Moment.RELEASE);
        } else if (command instanceof ClusterCommand.RenewLease) {
            listener.accept(Moment.RENEWAL);
        } else if (command instanceof ClusterCommand.RenewLeaseFor renewal) {
            renewed(renewal.duration());
        } else if (command instanceof ClusterCommand.ReserveTimeline) {
            listener.accept(Moment.RESERVATION);
        } else if (command instanceof ClusterCommand.EstablishEpoch) {
            listener.accept(Moment.ESTABLISHMENT);
        } else if (command instanceof ClusterCommand.RecordSync) {
            listener.accept(Moment.RECORD);
        } else if (command instanceof ChangePolicy) {
            listener.accept(Moment.POLICY_REQUEST);
        } else if (command instanceof ActivatePolicy) {
            listener.accept(Moment.ACTIVATION);
        }
    }

    /**
     * Reports a renewal with an explicit duration only if the duration has changed, which happens at the start and at
     * the end of an agent restart, and after a change of the policy.
     */
    private void renewed(Duration duration) {
        if (!duration.equals(lastDuration)) {
            lastDuration = duration;
            listener.accept(Moment.RENEWAL);
        }
    }
}
