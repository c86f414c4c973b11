package io.quorate.consensus.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReferencePageTest {
    private static final List<String> HEADINGS = List.of("Name", "Value", "Reason");
    private static final String PAGE = """
            Introduction.

            <!-- generated: values -->

            | Name | Value | Reason |
            |---|---|---|
            | a | 1 | Written \\| by hand. |

            <!-- end: values -->
            """;

    @TempDir
    Path directory;

    private void check(String name, String value) throws IOException {
        new ReferencePage(Files.writeString(directory.resolve("page.md"), PAGE))
                .table("values", HEADINGS, List.of(List.of(name, value)))
                .check();
    }

    @Test
    void a_current_page_passes_and_keeps_its_explanations() throws IOException {
        check("a", "1");
    }

    @Test
    void a_changed_value_or_name_fails() {
        assumeFalse(Boolean.getBoolean("golden.rewrite"));

        assertThatThrownBy(() -> check("a", "2")).hasMessageContaining("out of date");
        assertThatThrownBy(() -> check("b", "1")).hasMessageContaining("out of date");
    }

    @Test
    void commands_options_paths_and_identifiers_become_code() {
        assertThat(ReferencePage.sentence("run 'clusterctl reload' if the node's pg_hba.conf in /etc/x needs --yes"))
                .isEqualTo("Run `clusterctl reload` if the node's `pg_hba.conf` in `/etc/x` needs `--yes`.");
    }

    @Test
    void an_entry_keeps_its_explanation_and_fails_without_one() throws IOException {
        checkEntry("Written by hand.\n\nIn two paragraphs.");
        assertThatThrownBy(() -> checkEntry("MISSING")).hasMessageContaining("need an explanation");
    }

    private void checkEntry(String explanation) throws IOException {
        String page =
                "<!-- generated: codes -->\n\n### a\n\nGenerated.\n\n" + explanation + "\n\n<!-- end: codes -->\n";
        new ReferencePage(Files.writeString(directory.resolve("page.md"), page))
                .entries("codes", List.of(new ReferencePage.Entry("a", "Generated.", true)))
                .check();
    }
}
