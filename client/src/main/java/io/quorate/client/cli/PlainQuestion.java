package io.quorate.client.cli;

import io.quorate.client.invocation.GlobalOptions;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.Shell;
import io.quorate.client.status.HistoryCommand;
import io.quorate.client.status.LeaseCommand;
import io.quorate.client.status.StatusCommand;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;

/**
 * A question as it is mostly typed: the command's name, and no options but those of all commands. It is understood without picocli, which
 * takes as long to get ready as a cluster takes to answer. Whatever else was typed is left to picocli, also every mistake.
 */
final class PlainQuestion {
    private final GlobalOptions options = new GlobalOptions();
    private final Set<String> given = new HashSet<>();
    private final List<String> words = new ArrayList<>();

    private PlainQuestion() {}

    /** @return the command, ready to be called; empty when this is for picocli */
    static Optional<Callable<Integer>> read(Shell shell, String... typed) {
        PlainQuestion question = new PlainQuestion();
        return question.takeAll(typed) && question.words.size() == 1
                ? question.command(question.words.get(0), new Invocation(shell, question.options))
                : Optional.empty();
    }

    private boolean takeAll(String... typed) {
        for (int i = 0; i < typed.length; i++) {
            String word = typed[i];
            int sign = word.startsWith("--") ? word.indexOf('=') : -1;
            if (!word.startsWith("-")) {
                words.add(word);
            } else if (sign >= 0) {
                if (!take(word.substring(0, sign), word.substring(sign + 1))) {
                    return false;
                }
            } else if (++i == typed.length || !take(word, typed[i])) {
                return false;
            }
        }
        return true;
    }

    /** @return false for another option, one that was given before, or a value that is not plainly right */
    private boolean take(String option, String value) {
        String name = option.equals("-o") ? "--output" : option;
        return given.add(name) && !value.startsWith("-") && !CommandSet.isCommand(value) && options.take(name, value);
    }

    private Optional<Callable<Integer>> command(String name, Invocation invocation) {
        return switch (name) {
            case "status" -> Optional.of(new StatusCommand(invocation));
            case "history" -> Optional.of(new HistoryCommand(invocation));
            case "lease" -> Optional.of(new LeaseCommand(invocation));
            case "version" -> Optional.of(new VersionCommand(invocation));
            default -> Optional.empty();
        };
    }
}
