package io.quorate.agent.feature.adoption.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.config.ConfigException;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class YamlEntriesTest {
    private final ImportMessages notes = new ImportMessages();

    @Test
    void aliases_and_merged_sections_are_read_as_pyyaml_reads_them() throws ConfigException {
        assertThat(read("""
                base: &base {a.b: 1, c: &c [x, y]}
                other: &other {a.b: 9, d: 4}
                one: {<<: *base, a.b: 2}
                two: {<<: [*other, *base]}
                three: *c
                none:
                """))
                .isEqualTo(new TreeMap<>(Map.ofEntries(
                        Map.entry("base.a.b", "1"),
                        Map.entry("base.c[0]", "x"),
                        Map.entry("base.c[1]", "y"),
                        Map.entry("other.a.b", "9"),
                        Map.entry("other.d", "4"),
                        Map.entry("one.a.b", "2"),
                        Map.entry("one.c[0]", "x"),
                        Map.entry("one.c[1]", "y"),
                        Map.entry("two.a.b", "9"),
                        Map.entry("two.c[0]", "x"),
                        Map.entry("two.c[1]", "y"),
                        Map.entry("two.d", "4"),
                        Map.entry("three[0]", "x"),
                        Map.entry("three[1]", "y"))));
    }

    @Test
    void the_last_of_duplicate_keys_applies() throws ConfigException {
        assertThat(read("a: {b: 1}\na: {c: 2}\n")).isEqualTo(Map.of("a.c", "2"));
        assertThat(notes.remarks())
                .containsExactly(
                        "F:2: a: duplicate key, first defined at line 1: the later value is used, as in Patroni");
    }

    @Test
    void invalid_yaml_is_refused_without_quoting_its_text() {
        assertThatThrownBy(() -> read("a: 1\npassword: \"secret\n"))
                .isInstanceOf(ConfigException.class)
                .hasMessageStartingWith("F: invalid YAML: ")
                .hasMessageContaining("line 2")
                .hasMessageNotContaining("secret");
        assertThatThrownBy(() -> read("a: *b\n")).hasMessageContaining("F:1: undefined alias *b");
        assertThatThrownBy(() -> read("a: 1\n---\nb: 1\n")).hasMessageContaining("a second YAML document");
    }

    @Test
    void a_small_file_that_expands_without_bound_is_refused() {
        StringBuilder text = new StringBuilder("a0: &a0 []\n");
        for (int i = 1; i < 40; i++) {
            text.append("a%d: &a%d [*a%d, *a%d]\n".formatted(i, i, i - 1, i - 1));
        }
        assertThatThrownBy(() -> read(text.toString()))
                .hasMessageContaining("too many settings: expected at most 10000");
        assertThatThrownBy(() -> read("[".repeat(100_000))).isInstanceOf(ConfigException.class);
    }

    @Test
    void whatever_is_changed_in_a_file_it_is_read_or_refused() {
        Random random = new Random(7);
        String sample = "scope: a\n<<: &x {b: 1}\nc: [*x, 'd']\npostgresql:\n  pg_hba: |\n    host\n";
        String letters = "&*<:-[]{}'\"|>#% \t\n\\\u0000\uFEFFa1";
        for (int i = 0; i < 3000; i++) {
            StringBuilder text = new StringBuilder(sample);
            for (int change = 0; change <= random.nextInt(4); change++) {
                text.setCharAt(random.nextInt(text.length()), letters.charAt(random.nextInt(letters.length())));
            }
            try {
                assertThat(read(text.toString())).as(text.toString()).isNotNull();
            } catch (ConfigException refused) {
                assertThat(refused.problems()).as(text.toString()).isNotEmpty();
            }
        }
    }

    private Map<String, String> read(String text) throws ConfigException {
        Map<String, String> read = new TreeMap<>();
        YamlEntries.read(new ImportSource("F", text), notes)
                .remaining()
                .forEach((name, entry) -> read.put(name, entry.text()));
        return read;
    }
}
