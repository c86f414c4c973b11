package io.quorate.chaos.check.append;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.HistoryBuilder;
import io.quorate.chaos.history.Operation.Transaction;
import io.quorate.chaos.history.Stamp;
import io.quorate.chaos.history.Step;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Builds a history of transactions from steps written as text, such as {@code "append 1 5"} and {@code "read 1 [5 6]"}.
 */
final class AppendScenario {
    static final Stamp N1 = HistoryBuilder.primary("n1", 1);

    private final HistoryBuilder builder = new HistoryBuilder();

    HistoryBuilder builder() {
        return builder;
    }

    /** Adds a successful transaction that starts after the previous one has completed. */
    AppendScenario ok(String... steps) {
        return ok(N1, steps);
    }

    AppendScenario ok(Stamp stamp, String... steps) {
        end(begin(steps), stamp, steps);
        return this;
    }

    AppendScenario info(String... steps) {
        builder.info(begin(steps));
        return this;
    }

    AppendScenario fail(String... steps) {
        builder.fail(begin(steps));
        return this;
    }

    /** Adds concurrent transactions. Each argument is one transaction, with its steps separated by commas. */
    AppendScenario concurrently(String... transactions) {
        List<Event> begun = Arrays.stream(transactions)
                .map(text -> begin(text.split(", ", -1)))
                .toList();
        for (int i = 0; i < transactions.length; i++) {
            end(begun.get(i), N1, transactions[i].split(", ", -1));
        }
        return this;
    }

    Event begin(String... steps) {
        return builder.invoke(
                new Transaction(Stream.of(steps).map(text -> unread(step(text))).toList()));
    }

    void end(Event begun, Stamp stamp, String... steps) {
        builder.ok(
                begun,
                new Transaction(Stream.of(steps).map(AppendScenario::step).toList()),
                stamp);
    }

    private static Step unread(Step step) {
        return step instanceof Step.Read ? new Step.Read(step.key(), Optional.empty()) : step;
    }

    private static Step step(String text) {
        String[] words = text.split(" ", 3);
        long key = Long.parseLong(words[1]);
        if (words[0].equals("append")) {
            return new Step.Append(key, Long.parseLong(words[2]));
        }
        List<Long> elements = Stream.of(words[2].replaceAll("[\\[\\]]", "").split(" ", -1))
                .filter(word -> !word.isEmpty())
                .map(Long::valueOf)
                .toList();
        return new Step.Read(key, Optional.of(elements));
    }
}
