package io.quorate.chaos.day;

import io.quorate.common.ProblemCode;
import java.util.List;
import java.util.stream.Stream;

/**
 * One thing that a DBA does.
 *
 * @param name for people and tables
 * @param does a script for a shell on a host, as PostgreSQL's account, which knows what {@link ShellFunctions} defines
 * @param revertScript a script that is tried until it succeeds: it takes the act back, or asks whether the agents have. Empty where nothing is left
 * @param expectedProblems problem codes, parameter names or SQL that the problems of the cluster's status have to have while it lasts, because a person has to do something
 * @param keepsClients that clients are expected to go on writing while it lasts
 * @param allowsFailover that another host is expected to take over while it lasts
 */
public record Act(
        String name,
        ActTarget place,
        String does,
        String revertScript,
        List<String> expectedProblems,
        boolean keepsClients,
        boolean allowsFailover) {
    public Act {
        expectedProblems = List.copyOf(expectedProblems);
    }

    static Act at(ActTarget place, String name, String script) {
        return new Act(name, place, script, "", List.of(), true, true);
    }

    /** Returns a copy that the DBA reverts with the given script. */
    Act revertedBy(String script) {
        return new Act(name, place, does, script, expectedProblems, keepsClients, allowsFailover);
    }

    /** Returns a copy that the agents are expected to revert. The SQL condition becomes true once they have. */
    Act repairedWhen(String condition) {
        return revertedBy("is \"" + condition + "\"");
    }

    Act expectingProblems(String... phrases) {
        return new Act(name, place, does, revertScript, List.of(phrases), keepsClients, allowsFailover);
    }

    /** Expects a problem with this code, and the given names or values in the problems. */
    Act expectingProblems(ProblemCode code, String... values) {
        return expectingProblems(Stream.concat(Stream.of("[" + code.id() + "]"), Stream.of(values))
                .toArray(String[]::new));
    }

    /** Returns a copy during which new client connections are intentionally rejected. */
    Act rejectsClients() {
        return new Act(name, place, does, revertScript, expectedProblems, false, allowsFailover);
    }

    /** Returns a copy during which failover is intentionally disabled. */
    Act disablesFailover() {
        return new Act(name, place, does, revertScript, expectedProblems, keepsClients, false);
    }

    @Override
    public String toString() {
        return name;
    }
}
