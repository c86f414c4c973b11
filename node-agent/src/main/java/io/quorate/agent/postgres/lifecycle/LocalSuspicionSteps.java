package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ReceiverPromise;
import io.quorate.agent.core.server.SuspicionSteps;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.RemoteProbe;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.List;

/** Implements {@link SuspicionSteps} for the PostgreSQL server on this machine. */
public final class LocalSuspicionSteps implements SuspicionSteps {
    private final ServerContext context;

    public LocalSuspicionSteps(ServerContext context) {
        this.context = context;
    }

    @Override
    public boolean isResponding(Upstream primary, Duration limit) {
        return RemoteProbe.responds(primary.host(), primary.port(), limit);
    }

    @Override
    public ActionResult<Void> promise(Epoch suspectedEpoch, long renewals) {
        return Attempts.runAndCatch("promise", Duration.ZERO, _ -> {
            context.live().promise().raise(ReceiverPromise.duringSuspicion(suspectedEpoch, renewals));
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<Void> refuseClients(Duration deadline) {
        return Attempts.runAndCatch("reject client connections", deadline, limit -> {
            try (ServerSession session = context.sessions().openQuickly(limit)) {
                List<String> stuckSessions = new ClientAdmission(context).refuse(session, limit);
                if (!stuckSessions.isEmpty()) {
                    throw new OperationFailed("these sessions did not terminate: " + String.join("; ", stuckSessions));
                }
                return ActionResult.done();
            }
        });
    }
}
