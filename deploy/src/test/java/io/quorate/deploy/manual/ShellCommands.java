package io.quorate.deploy.manual;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the calls of Quorate's programs in the {@code sh} blocks of a Markdown page. */
final class ShellCommands {
    private static final Pattern HERE_DOCUMENT = Pattern.compile("(?<!<)<<-? *['\"]?(\\w+)");
    private static final Pattern SUBSTITUTION = Pattern.compile("\\$\\(([^()]*)\\)");

    /** Matches a comment, a redirection, an operator (group 1) or a word (group 2). */
    private static final Pattern TOKEN = Pattern.compile(
            "#.*|\\d?[<>]+&? *[^\\s;|)]+|([;&|()]+)|((?:'[^']*'|\"(?:\\\\.|[^\"\\\\])*+\"|\\\\.|[^\\s;&|()<>'\"\\\\])++)");

    private static final Pattern QUOTED = Pattern.compile("'([^']*)'|\"((?:\\\\.|[^\"\\\\])*+)\"|\\\\(.)");

    /** Matches the words that may precede a program that is run, unlike {@code systemctl restart quorate-agent}. */
    private static final Pattern PREFIX = Pattern.compile("(?:(?:\\w+=\\S*|if|then|else|do|until|while|!|time|env|exec"
            + "|(?:sudo|runuser|watch)(?: -[un] \\S+| -\\S+)*|timeout \\S+|ssh(?: -\\S+)* \\S+"
            + "|(?:docker|podman)(?: compose)? (?:exec|run) .*) )*");

    private static final Pattern PROGRAM = Pattern.compile("(?:\\S*/)?(clusterctl|quorate-agent)");

    /**
     * One call of a program.
     *
     * @param line the number of the line on which the call begins
     */
    record Call(int line, String program, List<String> arguments) {}

    private ShellCommands() {}

    static List<Call> in(List<String> lines) {
        List<Call> calls = new ArrayList<>();
        boolean isShell = false;
        int next = 0;
        while (next < lines.size()) {
            String line = lines.get(next++).strip();
            int number = next;
            if (line.startsWith("```")) {
                isShell = line.equals("```sh");
            } else if (isShell) {
                while (line.endsWith("\\") && next < lines.size()) {
                    line = line.substring(0, line.length() - 1) + lines.get(next++);
                }
                read(number, line, calls);
                Matcher document = HERE_DOCUMENT.matcher(line);
                if (document.find()) {
                    while (next < lines.size() && !lines.get(next).strip().equals(document.group(1))) {
                        next++;
                    }
                }
            }
        }
        return calls;
    }

    private static void read(int number, String line, List<Call> calls) {
        Matcher substitution = SUBSTITUTION.matcher(line);
        if (substitution.find()) {
            read(number, substitution.group(1), calls);
            read(number, substitution.replaceFirst("\\$RESULT"), calls);
            return;
        }
        List<String> words = new ArrayList<>();
        for (MatchResult token : TOKEN.matcher(line).results().toList()) {
            if (token.group(1) != null) {
                addCall(number, words, calls);
                words.clear();
            } else if (token.group(2) != null) {
                words.add(QUOTED.matcher(token.group(2)).replaceAll("$1$2$3"));
            }
        }
        addCall(number, words, calls);
    }

    private static void addCall(int number, List<String> words, List<Call> calls) {
        StringBuilder prefix = new StringBuilder();
        for (int i = 0; i < words.size(); i++) {
            Matcher program = PROGRAM.matcher(words.get(i));
            if (program.matches() && PREFIX.matcher(prefix).matches()) {
                calls.add(new Call(number, program.group(1), List.copyOf(words.subList(i + 1, words.size()))));
                return;
            }
            prefix.append(words.get(i).replace(' ', '_')).append(' ');
        }
    }
}
