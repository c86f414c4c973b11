package io.quorate.agent.os;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeftOverProgramsTest {
    private static final Duration DEADLINE = Duration.ofSeconds(20);

    private final List<Process> started = new ArrayList<>();

    @TempDir
    private Path directory;

    private LeftOverPrograms programs;

    @BeforeEach
    void make() {
        programs = new LeftOverPrograms(directory.resolve("data"));
    }

    @AfterEach
    void kill_remaining_processes() {
        started.forEach(process -> {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        });
    }

    @Test
    void where_nothing_was_started_nothing_is_left() throws Exception {
        assertThat(programs.killAll(DEADLINE)).isEmpty();
    }

    @Test
    void a_mark_is_the_same_in_each_locale() {
        assertThat(new LeftOverPrograms(Path.of("/srv/data")).markerEnvironment())
                .containsValue("/srv/data");
        assertThat(new LeftOverPrograms(Path.of("/srv/B\u00fcro")).markerEnvironment())
                .containsValue("/srv/B\\ufcro");
    }

    @Test
    void only_a_marked_program_and_its_children_are_killed() throws Exception {
        Process marked = start(programs.markerEnvironment(), "sleep 1000 & wait");
        StandInServer.awaitTrue("its child", () -> marked.children().findAny().isPresent());
        Process ofAnother =
                start(new LeftOverPrograms(directory.resolve("data2")).markerEnvironment(), "exec sleep 1000");
        Process unmarked = start(Map.of(), "exec sleep 1000");
        long child = marked.children().findFirst().orElseThrow().pid();
        assertThat(programs.all()).containsExactlyInAnyOrder(marked.pid(), child);

        assertThat(programs.killAll(DEADLINE)).contains(marked.pid());

        assertThat(programs.all()).isEmpty();
        assertThat(StandInServer.isLiving(marked.pid())).isFalse();
        assertThat(StandInServer.isLiving(child)).isFalse();
        assertThat(List.of(ofAnother.pid(), unmarked.pid())).allMatch(StandInServer::isLiving);
    }

    @Test
    void a_stopped_program_is_killed() throws Exception {
        Process marked = start(programs.markerEnvironment(), "exec sleep 1000");
        StandInServer.stop(marked.pid());

        assertThat(programs.killAll(DEADLINE)).containsExactly(marked.pid());
    }

    @Test
    void surviving_processes_are_reported_at_the_deadline() throws IOException {
        Process marked = start(programs.markerEnvironment(), "exec sleep 1000");

        assertThatThrownBy(() -> programs.killAll(Duration.ZERO))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(Long.toString(marked.pid()));
    }

    @Test
    void an_inherited_mark_is_not_passed_to_child_processes() throws Exception {
        String name = programs.markerEnvironment().keySet().iterator().next();

        assertThat(name).startsWith("PG");
        assertThat(new Programs()
                        .run(List.of("/usr/bin/env"), Map.of(), DEADLINE)
                        .output())
                .doesNotContain(name);
    }

    private Process start(Map<String, String> environment, String script) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("/bin/sh", "-c", script);
        builder.environment().putAll(environment);
        Process process = builder.start();
        started.add(process);
        return process;
    }
}
