package io.quorate.deploy.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The command lines in the {@code sh} blocks of a page of the manual, by section. Continued lines are joined. Each section can be taken once. */
public final class ManualPage {
    private final String name;
    private final Map<String, List<String>> sections = new LinkedHashMap<>();

    public ManualPage(String name) throws IOException {
        this(name, "sh");
    }

    /** Reads the blocks of the given language instead. */
    public ManualPage(String name, String language) throws IOException {
        this.name = name;
        String text = Files.readString(LocalCluster.SCRIPTS.resolveSibling("docs/" + name));
        String heading = "";
        String fence = "";
        for (String indented : text.replaceAll(" \\\\\n *", " ").lines().toList()) {
            String line = indented.strip();
            if (line.startsWith("```")) {
                fence = fence.isEmpty() ? line : "";
            } else if (fence.isEmpty() && line.startsWith("#")) {
                heading = line.replaceFirst("#+ ", "");
            } else if (fence.equals("```" + language)) {
                sections.computeIfAbsent(heading, _ -> new ArrayList<>()).add(line);
            }
        }
    }

    /** Returns the headings of the sections that were not taken yet, in the order of the page. */
    public List<String> headings() {
        return List.copyOf(sections.keySet());
    }

    /** Returns the commands under a heading, and fails if there are none. */
    public List<String> take(String heading) {
        assertThat(sections).as("the remaining sections of " + name).containsKey(heading);
        List<String> commands = sections.getOrDefault(heading, List.of());
        sections.remove(heading);
        return commands;
    }

    /** Returns the commands of all sections that were not taken yet, in the order of the page. */
    public List<String> takeRest() {
        assertThat(sections).as("the remaining sections of " + name).isNotEmpty();
        return List.copyOf(sections.keySet()).stream()
                .flatMap(heading -> take(heading).stream())
                .toList();
    }

    /** Fails if the page has commands that the test has not taken. */
    public void assertAllTaken() {
        assertThat(sections).as("the untested sections of " + name).isEmpty();
    }
}
