package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.postgres.datadir.CommitsBlocked;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.rewind.CloneRequired;
import io.quorate.agent.postgres.rewind.FileInaccessible;
import io.quorate.agent.postgres.rewind.SourceLost;
import io.quorate.agent.postgres.session.RefusedByServer;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;

/** Runs an operation and converts its exceptions into a failed result. */
public final class Attempts {
    private Attempts() {}

    public static <T> ActionResult<T> runAndCatch(String operation, Duration deadline, Step<ActionResult<T>> step) {
        try {
            return step.run(Deadline.in(deadline));
        } catch (DataUnusable | CloneRequired e) {
            return ActionResult.failedDueToData(operation + ": " + e.getMessage());
        } catch (SourceLost e) {
            return ActionResult.failedDueToSource(operation + ": " + e.getMessage());
        } catch (CommitsBlocked e) {
            return new ActionResult.Failed<>(operation + ": " + e.getMessage(), ActionResult.Extent.COMMITS_BLOCKED);
        } catch (FileInaccessible e) {
            return new ActionResult.Failed<>(operation + ": " + e.getMessage(), ActionResult.Extent.FILE_INACCESSIBLE);
        } catch (OperationNotStarted e) {
            return ActionResult.failedBeforeStart(operation + ": " + e.getMessage());
        } catch (OperationFailed e) {
            return ActionResult.failed(operation + ": " + e.getMessage());
        } catch (RefusedByServer e) {
            return ActionResult.failed(operation + ": PostgreSQL rejected the agent's connection: " + e.getMessage());
        } catch (IOException | SQLException e) {
            return ActionResult.failed(operation + ": " + FailureText.of(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return ActionResult.failed(operation + ": interrupted");
        }
    }

    /** An operation that returns a value. */
    @FunctionalInterface
    public interface Step<T> {
        T run(Deadline deadline) throws IOException, SQLException, OperationFailed, InterruptedException;
    }
}
