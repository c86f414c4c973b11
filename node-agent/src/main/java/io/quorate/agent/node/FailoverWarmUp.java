package io.quorate.agent.node;

import io.quorate.agent.decision.FailoverRehearsal;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.command.ClusterCommand;
import java.util.function.Supplier;

/** Runs a {@link FailoverRehearsal} once, on the thread {@code warm-up}, as soon as a standby could take over. */
public final class FailoverWarmUp implements AutoCloseable {

    private final Supplier<ClusterView> cluster;
    private final TaskRunner task = TaskRunner.of(Task.WARM_UP, this::rehearse);

    private FailoverWarmUp(Supplier<ClusterView> cluster) {
        this.cluster = cluster;
    }

    public static FailoverWarmUp start(Supplier<ClusterView> cluster) {
        FailoverWarmUp warmUp = new FailoverWarmUp(cluster);
        warmUp.task.start();
        return warmUp;
    }

    private void rehearse() {
        if (FailoverRehearsal.run(cluster.get(), FailoverWarmUp::encodeAndDecode)
                .isPresent()) {
            task.stopAfterCurrentRun();
        }
    }

    private static ClusterCommand encodeAndDecode(ClusterCommand command) {
        try {
            return CommandCodec.decode(CommandCodec.encode(command));
        } catch (CodecException e) {
            throw new IllegalStateException("could not decode " + command, e);
        }
    }

    @Override
    public void close() {
        task.close();
    }
}
