package io.quorate.agent.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Records the trace of a scenario. Each line has a time and a subject. */
final class ScenarioTrace {
    private static final int WIDTH = 140;
    private static final String MARGIN = " ".repeat(23);

    private final Events events;
    private final List<String> lines = new ArrayList<>();
    private final List<Trigger> waiting = new ArrayList<>();
    private long zero;
    private boolean isOn;

    private record Trigger(String text, Runnable action) {}

    ScenarioTrace(Events events) {
        this.events = events;
    }

    /** Starts the trace. Earlier lines are discarded, and times are measured from now. */
    void begin() {
        lines.clear();
        zero = events.now();
        isOn = true;
    }

    boolean hasBegun() {
        return isOn;
    }

    void add(String subject, String message) {
        if (isOn) {
            lines.addAll(wrapped(String.format(Locale.ROOT, "%s  %-8s  %s", time(events.now()), subject, message)));
            List<Trigger> due = waiting.stream()
                    .filter(each -> message.contains(each.text()))
                    .toList();
            waiting.removeAll(due);
            due.forEach(each -> each.action().run());
        }
    }

    /** Runs the action once, as soon as a line that contains the text is recorded. */
    void when(String text, Runnable action) {
        waiting.add(new Trigger(text, action));
    }

    /** Returns the awaited texts that never appeared in the trace. */
    List<String> missed() {
        return waiting.stream().map(Trigger::text).toList();
    }

    /** Formats a simulated time relative to the start of the scenario. */
    String time(long nanos) {
        return String.format(Locale.ROOT, "%+9.3f s", (nanos - zero) / 1e9);
    }

    private static List<String> wrapped(String line) {
        List<String> parts = new ArrayList<>();
        String rest = line;
        int space = rest.lastIndexOf(' ', WIDTH);
        while (rest.length() > WIDTH && space > MARGIN.length()) {
            parts.add(rest.substring(0, space));
            rest = MARGIN + rest.substring(space + 1);
            space = rest.lastIndexOf(' ', WIDTH);
        }
        parts.add(rest);
        return parts;
    }

    String text() {
        return String.join("\n", lines) + "\n";
    }
}
