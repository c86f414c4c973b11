package io.quorate.consensus.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A page in {@code deploy/docs/reference} whose sections between the comments {@code generated: NAME} and
 * {@code end: NAME} come from the code. {@link #check} fails if a section is out of date, and
 * {@code -Dgolden.rewrite=true} rewrites it. The text outside the sections is written by hand.
 */
public final class ReferencePage {
    private static final Path DIRECTORY = Path.of("../deploy/docs/reference");
    private static final String MISSING = "MISSING";

    /** Matches quoted commands, options, paths and identifiers, which messages write without markup. */
    private static final Pattern LITERAL = Pattern.compile("(?<![\\w'])'([^']+)'(?!\\w)"
            + "|\"([^\"]+)\""
            + "|(?<![\\w/-])(?:--[a-z][a-z-]*"
            + "|~?/[\\w.*/-]*[\\w*]"
            + "|\\$?[A-Za-z][\\w.]*_[\\w.]*\\w(?:\\(\\)|=\\w+)?"
            + "|(?:pg)?_(?!\\w)"
            + "|[\\w.]+\\.(?:conf|password)\\b"
            + "|(?:postgres|lease|raft|listen)\\.[a-z]+)");

    private final Path file;
    private String text;

    /** Holds the generated part of an entry, and whether the page must add an explanation to it. */
    public record Entry(String heading, String paragraph, boolean needsExplanation) {}

    ReferencePage(Path file) throws IOException {
        this.file = file;
        this.text = Files.readString(file);
    }

    public static ReferencePage named(String name) throws IOException {
        return new ReferencePage(DIRECTORY.resolve(name));
    }

    /** Replaces the content of a section. */
    public ReferencePage section(String name, String content) {
        Matcher section = find(name);
        text = text.substring(0, section.start(1)) + "\n" + content.strip() + "\n\n" + text.substring(section.end(1));
        return this;
    }

    /**
     * Replaces a section with a table. A row that lacks its last cell keeps the one that the page has for the same
     * first cell, so that an explanation which the code does not contain can be written in the page.
     */
    public ReferencePage table(String name, List<String> headings, List<List<String>> rows) {
        Map<String, String> written = new HashMap<>();
        find(name).group(1).lines().filter(line -> line.startsWith("| ")).forEach(line -> {
            String[] cells = line.substring(2, line.length() - 2).split(" \\| ", -1);
            written.put(cells[0], cells[cells.length - 1].replace("\\|", "|"));
        });
        List<List<String>> complete = new ArrayList<>();
        for (List<String> row : rows) {
            List<String> cells = new ArrayList<>(row);
            if (cells.size() < headings.size()) {
                cells.add(written.getOrDefault(row.get(0), MISSING));
            }
            complete.add(cells);
        }
        return section(name, table(headings, complete));
    }

    /**
     * Replaces a section with entries that each have a heading, so that links and search results can lead to them. The
     * first paragraph of an entry is generated, and any further text is kept from the page.
     */
    public ReferencePage entries(String name, List<Entry> entries) {
        Map<String, String> written = new HashMap<>();
        for (String entry : find(name).group(1).split("\n### ", -1)) {
            String[] parts = entry.strip().split("\n\n", 3);
            if (parts.length == 3) {
                written.put(parts[0], parts[2]);
            }
        }
        List<String> blocks = new ArrayList<>();
        for (Entry entry : entries) {
            String explanation = written.getOrDefault(entry.heading(), entry.needsExplanation() ? MISSING : "");
            blocks.add(String.join("\n\n", "### " + entry.heading(), entry.paragraph(), explanation)
                    .strip());
        }
        return section(name, String.join("\n\n", blocks));
    }

    /** Formats a Markdown table. */
    public static String table(List<String> headings, List<List<String>> rows) {
        StringBuilder table = new StringBuilder(row(headings));
        table.append("|---".repeat(headings.size())).append("|\n");
        rows.forEach(cells -> table.append(row(cells)));
        return table.toString();
    }

    private static String row(List<String> cells) {
        List<String> escaped =
                cells.stream().map(cell -> cell.replace("|", "\\|")).toList();
        return "| " + String.join(" | ", escaped) + " |\n";
    }

    private Matcher find(String name) {
        Matcher section = Pattern.compile(
                        Pattern.quote("<!-- generated: " + name + " -->\n") + "(.*?)"
                                + Pattern.quote("<!-- end: " + name + " -->"),
                        Pattern.DOTALL)
                .matcher(text);
        assertThat(section.find()).as("%s has the section %s", file, name).isTrue();
        return section;
    }

    /** Fails if the page differs from the generated text, or if a row still needs its explanation. */
    public void check() throws IOException {
        checkFile(file, text);
        assertThat(text.lines().filter(line -> line.equals(MISSING) || line.endsWith("| " + MISSING + " |")))
                .as("rows or entries of %s that need an explanation in place of %s", file, MISSING)
                .isEmpty();
    }

    /** Fails if a file that is generated as a whole differs from the given text. */
    public static void checkFile(Path file, String generated) throws IOException {
        if (Boolean.getBoolean("golden.rewrite")) {
            Files.writeString(file, generated);
        }
        assertThat(file)
                .as("%s is out of date; regenerate it with -Dgolden.rewrite=true and review the diff", file)
                .hasContent(generated);
    }

    public static String code(Object text) {
        return "`" + text + "`";
    }

    /** Converts a message or a help text to Markdown. */
    public static String prose(String plain) {
        return LITERAL.matcher(plain).replaceAll(match -> {
            String quoted = match.group(1) != null ? match.group(1) : match.group(2);
            return Matcher.quoteReplacement(code(Objects.requireNonNullElse(quoted, match.group(0))));
        });
    }

    /** Converts a message to a Markdown sentence, with a capital letter and a full stop. */
    public static String sentence(String plain) {
        String marked = prose(plain);
        return Character.toUpperCase(marked.charAt(0)) + marked.substring(1) + (marked.endsWith(".") ? "" : ".");
    }
}
