package io.quorate.client.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.invocation.Shell;
import io.quorate.client.invocation.Terminal;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RehearsalTest {
    @Test
    void prints_every_status_format_without_a_cluster() throws IOException {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        Shell shell = new Shell(
                new BufferedReader(new StringReader("")),
                new PrintWriter(out),
                new PrintWriter(err),
                new Terminal(false, false, false),
                Map.of());

        assertThat(Rehearsal.run(shell)).as(err.toString()).isZero();
        assertThat(out.toString())
                .contains(
                        "n2    standby  streaming", "\"state\": \"streaming\"", "state: \"streaming\"", "clusterctl ");
    }
}
