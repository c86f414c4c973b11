package io.quorate.agent.os.scheduling;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.os.SchedulingClass;
import io.quorate.consensus.needs.Needs;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Runs a real JVM with the privileges that the systemd unit or a container would give to an agent. */
class LoadProtectionTest {
    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final List<String> WITH_CAPABILITY =
            List.of("setpriv", "--inh-caps=+sys_nice", "--ambient-caps=+sys_nice", "--");

    @Test
    void agent_and_guards_get_a_real_time_priority_that_no_other_program_inherits()
            throws IOException, InterruptedException {
        List<String> probe = PriorityCommands.concat(WITH_CAPABILITY, List.of("chrt", "--rr", "2", "true"));
        Needs.require(new Programs().run(probe, Map.of(), LIMIT).isSuccess(), "real-time priorities");
        String nice = "nice=" + ownNice();

        assertThat(run(WITH_CAPABILITY, "realtime,nice"))
                .contains(
                        "agent realtime=true",
                        "guard " + nice + " realtime=2 ambient=0",
                        "server " + nice + " realtime=0 ambient=0",
                        "hook " + nice + " realtime=0 ambient=0");
    }

    @Test
    void without_privileges_only_the_server_gets_a_lower_priority() throws IOException, InterruptedException {
        String unchanged = "nice=" + ownNice() + " realtime=0 ambient=0";

        assertThat(run(List.of(), "nice"))
                .contains(
                        "agent realtime=false",
                        "guard " + unchanged,
                        "server nice=19 realtime=0 ambient=0",
                        "hook " + unchanged);
    }

    private static int ownNice() throws IOException {
        return SchedulingClass.of(ProcessHandle.current().pid()).nice();
    }

    private static List<String> run(List<String> prefix, String methods) throws IOException, InterruptedException {
        List<String> java = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                ProtectedMain.class.getName());
        ProgramRun run = new Programs()
                .run(PriorityCommands.concat(prefix, java), Map.of(ProtectionMethod.VARIABLE, methods), LIMIT);
        assertThat(run.isSuccess()).as(run.output()).isTrue();
        return run.output().lines().toList();
    }
}
