package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.DoubtSteps;
import io.quorate.agent.postgres.ReceiverPromise;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.RemoteProbe;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.List;

/** Implements {@link DoubtSteps} for the PostgreSQL server on this machine. */
public final class LocalDoubtSteps implements DoubtSteps {
    private final ServerContext on;

    public LocalDoubtSteps(ServerContext on) {
        this.on = on;
    }

    @Override
    public boolean answers(Upstream primary, Duration limit) {
        return RemoteProbe.isAnswered(primary.host(), primary.port(), limit);
    }

    @Override
    public ActionResult<Void> promise(Epoch doubted, long renewals) {
        return Attempts.settle("promise", Duration.ZERO, unused -> {
            on.live().promise().raise(ReceiverPromise.inDoubt(doubted, renewals));
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<Void> refuseClients(Duration deadline) {
        return Attempts.settle("reject client connections", deadline, limit -> {
            try (ServerSession session = on.sessions().openQuickly(limit)) {
                List<String> staying = new ClientAdmission(on).refuse(session, limit);
                if (!staying.isEmpty()) {
                    throw new OperationFailed("these sessions did not terminate: " + String.join("; ", staying));
                }
                return ActionResult.done();
            }
        });
    }
}
