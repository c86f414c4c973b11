package io.quorate.agent.core.decision;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.Set;

/**
 * The set of facts that are true. Unlike a {@link Set}, it is a very cheap value, which matters because a test creates
 * millions of them.
 *
 * @param bits one bit for each {@link Fact}, by ordinal
 */
public record FactSet(long bits) {
    public static final FactSet NONE = new FactSet(0);

    static FactSet of(Fact... facts) {
        FactSet all = NONE;
        for (Fact fact : facts) {
            all = all.with(fact, true);
        }
        return all;
    }

    boolean has(Fact fact) {
        return (bits & bit(fact)) != 0;
    }

    FactSet with(Fact fact, boolean isTrue) {
        return new FactSet(isTrue ? bits | bit(fact) : bits & ~bit(fact));
    }

    @SuppressWarnings("EnumOrdinal") // Using the ordinal is safe, because the bits are never stored or sent.
    private static long bit(Fact fact) {
        return 1L << fact.ordinal();
    }

    @Override
    public String toString() {
        Set<Fact> facts = EnumSet.noneOf(Fact.class);
        Arrays.stream(Fact.values()).filter(this::has).forEach(facts::add);
        return facts.toString();
    }
}
