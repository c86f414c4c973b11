package io.quorate.agent.postgres.repair;

import java.util.List;

/**
 * What a look at the things that the cluster relies on came to.
 *
 * @param done what was put right, for people
 * @param problems what is not right, and could not be put right, as sentences
 */
public record Upkeep(List<String> done, List<String> problems) {
    public Upkeep {
        done = List.copyOf(done);
        problems = List.copyOf(problems);
    }
}
