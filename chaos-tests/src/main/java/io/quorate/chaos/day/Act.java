package io.quorate.chaos.day;

import io.quorate.common.ProblemCode;
import java.util.List;
import java.util.stream.Stream;

/**
 * One thing that a DBA does.
 *
 * @param name for people and tables
 * @param does a script for a shell on a host, as PostgreSQL's account, which knows what {@link ShellWords} defines
 * @param ends a script that is tried until it succeeds: it takes the act back, or asks whether the agents have. Empty where nothing is left
 * @param told problem codes, parameter names or SQL that the problems of the cluster's status have to have while it lasts, because a person has to do something
 * @param keepsClients that clients are expected to go on writing while it lasts
 * @param bearsLoss that another host is expected to take over while it lasts
 */
public record Act(
        String name,
        Place place,
        String does,
        String ends,
        List<String> told,
        boolean keepsClients,
        boolean bearsLoss) {
    public Act {
        told = List.copyOf(told);
    }

    static Act at(Place place, String name, String does) {
        return new Act(name, place, does, "", List.of(), true, true);
    }

    /** Returns a copy that the DBA reverts with the given script. */
    Act ended(String script) {
        return new Act(name, place, does, script, told, keepsClients, bearsLoss);
    }

    /** Returns a copy that the agents are expected to revert. The SQL condition becomes true once they have. */
    Act rightAgainWhen(String condition) {
        return ended("is \"" + condition + "\"");
    }

    Act tells(String... words) {
        return new Act(name, place, does, ends, List.of(words), keepsClients, bearsLoss);
    }

    /** Expects a problem with this code, and the given names or values in the problems. */
    Act tells(ProblemCode code, String... values) {
        return tells(Stream.concat(Stream.of("[" + code.id() + "]"), Stream.of(values))
                .toArray(String[]::new));
    }

    /** Returns a copy during which new client connections are intentionally rejected. */
    Act shutsClientsOut() {
        return new Act(name, place, does, ends, told, false, bearsLoss);
    }

    /** Returns a copy during which failover is intentionally disabled. */
    Act holdsFailover() {
        return new Act(name, place, does, ends, told, keepsClients, false);
    }

    @Override
    public String toString() {
        return name;
    }
}
