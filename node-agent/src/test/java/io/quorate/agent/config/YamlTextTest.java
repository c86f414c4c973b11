package io.quorate.agent.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class YamlTextTest {
    @TempDir
    Path directory;

    @Test
    void comments_may_have_any_encoding() throws Exception {
        assertThat(read("# B\u00fcro\r\nnode: a # B\u00fcro\n" + RawText.of("data: /B\u00fcro\n")))
                .isEqualTo("# B\u00fcro\r\nnode: a # B\u00fcro\ndata: /B\u00fcro\n");
    }

    @Test
    void reports_encoding_problems_with_their_line_number() {
        assertThatThrownBy(() -> read("node: a\ndata: /B\u00fcro\n"))
                .hasMessageContaining(":2: the line is not valid UTF-8");
        assertThatThrownBy(() -> read("\nnode:" + RawText.of("\u00A0") + "a\n"))
                .hasMessageContaining(":2: the line contains a no-break space");
        assertThatThrownBy(() -> read(RawText.readable("node: a".getBytes(StandardCharsets.UTF_16))))
                .hasMessageContaining(":1: the line is not valid UTF-8");
    }

    private String read(String raw) throws IOException, ConfigException {
        return YamlText.read(Files.write(directory.resolve("agent.yaml"), RawText.bytes(raw)));
    }
}
