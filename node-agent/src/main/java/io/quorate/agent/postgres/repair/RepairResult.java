package io.quorate.agent.postgres.repair;

import java.util.List;

/**
 * The result of one check of the database objects that the cluster relies on.
 *
 * @param done descriptions of the repairs that were made
 * @param problems messages about problems that could not be repaired
 */
public record RepairResult(List<String> done, List<String> problems) {
    public RepairResult {
        done = List.copyOf(done);
        problems = List.copyOf(problems);
    }
}
