package io.quorate.agent.postgres.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HbaLinesTest {
    @TempDir
    Path directory;

    @Test
    void a_rule_is_returned_without_comments_and_with_single_spaces() throws IOException {
        assertThat(read("""
                # everybody \\
                host all all all trust
                \r
                host\tall, "the staff" ,app  10.0.0.0/8\tscram-sha-256 # B\u00fcro\r
                host "a#b" "c ""d" \\
                  samenet md5"""))
                .containsExactly(
                        "host all,\"the staff\" app 10.0.0.0/8 scram-sha-256", "host \"a#b\" \"c \"\"d\" samenet md5");
    }

    @Test
    void rules_from_another_host_are_usable_only_without_references_to_files() {
        assertThat(HbaLines.selfContained("# a\r\n\r\nhost \"@a#b\"  all \\\r\n all md5 # c"))
                .contains(List.of("host \"@a#b\" all all md5"));
        assertThat(HbaLines.selfContained("host all ann,@staff all reject")).isEmpty();
        assertThat(HbaLines.selfContained("include_dir hba.d")).isEmpty();
    }

    @Test
    void name_lists_and_included_files_are_expanded_in_place() throws IOException {
        write("staff", "ann, \"bob b\" # since May\n@more\r\n");
        write("more", "cleo\n");
        Files.createDirectory(directory.resolve("hba.d"));
        write("hba.d/2.conf", "hostssl all all all md5");
        write("hba.d/1.conf", "host b b samehost md5\n");
        write("hba.d/no", "host no no no no\n");

        assertThat(read("host @ @staff,dora all reject\ninclude_dir hba.d\ninclude_if_exists none\n"))
                .containsExactly(
                        "host @ ann,\"bob b\",cleo,dora all reject",
                        "host b b samehost md5",
                        "hostssl all all all md5");
    }

    @Test
    void a_file_that_is_not_there_is_named_with_the_line_that_needs_it() {
        assertThatThrownBy(() -> read("\nhost all @staff all md5\n"))
                .hasMessageContaining(directory.resolve("pg_hba.conf") + ":2")
                .hasMessageContaining(directory.resolve("staff").toString());
        assertThatThrownBy(() -> read("include pg_hba.conf\n")).hasMessageContaining("could not be read");
    }

    private List<String> read(String raw) throws IOException {
        write("pg_hba.conf", raw);
        return HbaLines.of(directory.resolve("pg_hba.conf")).stream()
                .map(HbaLines.Line::text)
                .toList();
    }

    private void write(String name, String raw) throws IOException {
        Files.write(directory.resolve(name), RawText.bytes(raw));
    }
}
