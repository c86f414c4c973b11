package io.quorate.deploy.tidy;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Rejects production code that calls a parser of {@code LegacyText} or compares a text with one of its strings. A parser is a
 * method that returns anything but a string. Codecs may do both.
 *
 * @param boundary the names of the other files that may do so
 */
record MessageParsing(List<String> boundary) implements Check {
    private static final Pattern PARSER = Pattern.compile("public static (?!String |final )[^(=]+ (\\w+)\\(");
    private static final String COMPARISON = "\\.(contains|startsWith|endsWith|equals|indexOf)\\(\\s*LegacyText\\."
            + "|LegacyText\\.\\w+\\s*(\\.|::)(equals|matcher)";

    @Override
    public List<Finding> findings(List<SourceFile> files) {
        Stream<String> calls = files.stream()
                .filter(file -> file.name().equals("LegacyText.java"))
                .flatMap(file -> PARSER.matcher(file.text()).results())
                .map(parser -> "LegacyText(\\.|::)" + parser.group(1) + "\\b");
        Pattern parsing =
                Pattern.compile(Stream.concat(Stream.of(COMPARISON), calls).collect(Collectors.joining("|")));
        return files.stream()
                .filter(file -> file.isJava() && !file.isTest() && file.text().contains("LegacyText"))
                .filter(file -> !file.name().endsWith("Codec.java") && !boundary.contains(file.name()))
                .flatMap(
                        file -> parsing.matcher(file.text())
                                .results()
                                .map(
                                        found -> file.finding(
                                                (int) file.text()
                                                        .substring(0, found.end())
                                                        .lines()
                                                        .count(),
                                                "a message is parsed here; expected a typed value from a codec or a file in message-parsers.txt")))
                .toList();
    }
}
