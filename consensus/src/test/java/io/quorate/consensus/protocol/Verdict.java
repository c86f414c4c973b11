package io.quorate.consensus.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The result of TLC for one configuration.
 *
 * @param isComplete whether every state was explored without a violation
 * @param violated the invariant that does not hold
 * @param generated the number of generated states, including duplicates
 * @param distinct the number of distinct states; states that differ only in node names count as one
 * @param depth the length in steps of the longest path to an explored state
 * @param time the run time, as TLC prints it
 * @param reached the situations that the model reports as reached
 * @param trace the path to the violation; empty if there is none
 * @param output all lines of the output
 */
record Verdict(
        String config,
        boolean isComplete,
        Optional<String> violated,
        long generated,
        long distinct,
        long depth,
        String time,
        Set<String> reached,
        Counterexample trace,
        List<String> output) {
    private static final String COMPLETED = "Model checking completed. No error has been found.";
    private static final Pattern VIOLATED = Pattern.compile("Error: Invariant (\\w+) is violated.*");
    private static final Pattern STATES =
            Pattern.compile("(\\d+) states generated, (\\d+) distinct states found, \\d+ states left on queue\\.");
    private static final Pattern DEPTH = Pattern.compile("The depth of the complete state graph search is (\\d+)\\.");
    private static final Pattern TIME = Pattern.compile("Finished in (.+) at .*");
    private static final Pattern REACHED = Pattern.compile("<<\"reached\", \"(.+)\">>");

    static Verdict read(String config, List<String> output) {
        Set<String> reached = new TreeSet<>();
        all(REACHED, output).forEach(found -> reached.add(found.group(1)));
        Optional<Matcher> states = last(STATES, output);
        return new Verdict(
                config,
                output.contains(COMPLETED),
                last(VIOLATED, output).map(found -> found.group(1)),
                states.map(found -> Long.parseLong(found.group(1))).orElse(0L),
                states.map(found -> Long.parseLong(found.group(2))).orElse(0L),
                last(DEPTH, output).map(found -> Long.parseLong(found.group(1))).orElse(0L),
                last(TIME, output).map(found -> found.group(1)).orElse("no time"),
                reached,
                Counterexample.read(output),
                output);
    }

    @Override
    public String toString() {
        return config + ": " + summary() + ", " + time;
    }

    /** Returns the deterministic part of the result. */
    String summary() {
        return String.format(
                Locale.ROOT,
                "%s; %,d states generated, %,d distinct, depth %d",
                violated.map(invariant -> invariant + " is violated").orElse(isComplete ? "holds" : "no verdict"),
                generated,
                distinct,
                depth);
    }

    private static List<Matcher> all(Pattern pattern, List<String> lines) {
        List<Matcher> found = new ArrayList<>();
        for (String line : lines) {
            Matcher matcher = pattern.matcher(line);
            if (matcher.matches()) {
                found.add(matcher);
            }
        }
        return found;
    }

    private static Optional<Matcher> last(Pattern pattern, List<String> lines) {
        List<Matcher> found = all(pattern, lines);
        return found.isEmpty() ? Optional.empty() : Optional.of(found.getLast());
    }
}
