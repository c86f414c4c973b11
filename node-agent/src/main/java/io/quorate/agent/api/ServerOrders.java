package io.quorate.agent.api;

import io.quorate.agent.observation.ServerRequest;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.Findings;
import io.quorate.agent.postgres.KnownBackups;
import io.quorate.agent.postgres.ServerFigures.PendingRestart;
import io.quorate.agent.postgres.UpgradeOrder;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Takes to this node's loop what an operator asks of its PostgreSQL. Never blocks. */
@FunctionalInterface
public interface ServerOrders {
    String NOTHING = "there is no PostgreSQL here";

    /** Completes when it is done, with what waits for a restart. */
    CompletableFuture<ActionResult<List<PendingRestart>>> give(ServerRequest order);

    /**
     * Takes its data to another major release, or only says what speaks against it here.
     *
     * @param phases is told what begins, in words for people
     */
    default CompletableFuture<ActionResult<Findings>> upgrade(
            UpgradeOrder order, boolean isTrial, String requestedBy, Consumer<String> phases) {
        return CompletableFuture.completedFuture(ActionResult.failed(NOTHING));
    }

    /** What the cluster's backups are. */
    default CompletableFuture<ActionResult<KnownBackups>> backups() {
        return CompletableFuture.completedFuture(ActionResult.failed(NOTHING));
    }

    /** Makes one; without a type only if one is due. Done with what was made, for people. */
    default CompletableFuture<ActionResult<String>> backUp(Optional<String> type, Consumer<String> phases) {
        return CompletableFuture.completedFuture(ActionResult.failed(NOTHING));
    }

    /** Creates the backup stanza if it does not exist. Completes with a description of what was done. */
    default CompletableFuture<ActionResult<String>> createStanza(Consumer<String> phases) {
        return CompletableFuture.completedFuture(ActionResult.failed(NOTHING));
    }

    /** Restores the newest one for a trial. Done with what was proved, for people. */
    default CompletableFuture<ActionResult<String>> prove(Consumer<String> phases) {
        return CompletableFuture.completedFuture(ActionResult.failed(NOTHING));
    }
}
