package io.quorate.deploy.tidy;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rejects the words that the glossary replaces, in any case and also inside other words. Names defined by other
 * programs are removed from a line before it is checked.
 */
final class BannedWords implements Check {
    private static final List<String> SUFFIXES =
            List.of(".java", ".md", ".proto", ".sh", ".yaml", ".yml", ".xml", ".sql", ".service", ".tla", ".cfg");

    private final Pattern banned;
    private final Pattern foreign;

    BannedWords(List<String> words, List<String> foreignNames) {
        banned = Pattern.compile(alternatives(words), Pattern.CASE_INSENSITIVE);
        // Matches a whole word, or one word of a name in camel case or with underscores.
        foreign = Pattern.compile("(?<![A-Za-z0-9])(?:" + alternatives(foreignNames) + ")(?![a-z0-9])"
                + "|(?<=[a-z0-9])(?=[A-Z])(?:" + alternatives(foreignNames) + ")(?![a-z0-9])");
    }

    /**
     * Builds a regular expression alternation with the longest words first, because a prefix would hide a longer word.
     */
    private static String alternatives(List<String> words) {
        return String.join(
                "|",
                words.stream()
                        .sorted(Comparator.comparingInt(String::length).reversed())
                        .map(Pattern::quote)
                        .toList());
    }

    @Override
    public List<Finding> findings(List<SourceFile> files) {
        List<Finding> findings = new ArrayList<>();
        for (SourceFile file : files) {
            if (isRead(file)) {
                find(file, findings);
            }
        }
        return findings;
    }

    private void find(SourceFile file, List<Finding> findings) {
        List<String> lines = file.lines();
        for (int i = 0; i < lines.size(); i++) {
            Matcher found = banned.matcher(foreign.matcher(lines.get(i)).replaceAll(" "));
            if (found.find()) {
                findings.add(file.finding(i + 1, "'" + found.group() + "' is a banned word"));
            }
        }
        if (banned.matcher(file.path()).find()) {
            findings.add(file.finding(1, "the file name contains a banned word"));
        }
    }

    private static boolean isRead(SourceFile file) {
        boolean isScript = !file.name().contains(".") && file.text().startsWith("#!");
        return isScript || SUFFIXES.stream().anyMatch(file.name()::endsWith);
    }
}
