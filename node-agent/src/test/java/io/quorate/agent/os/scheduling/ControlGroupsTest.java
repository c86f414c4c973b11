package io.quorate.agent.os.scheduling;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses plain files in the layouts of {@code /proc} and {@code /sys/fs/cgroup}, so that both versions are tested on every machine. */
class ControlGroupsTest {
    private static final long PID = 7;

    @TempDir
    private Path root;

    @Test
    void version_1_is_preferred_and_its_root_group_protects_nothing() throws IOException {
        String mounts = mount("/", "unified", "cgroup2", "rw")
                + mount("/", "cpuset", "cgroup", "rw,cpuset")
                + mount("/", "cpu", "cgroup", "rw,cpu,cpuacct");
        create("cpu/cpu.shares", "cpu/release_agent", "cpu/node/cpu.shares");

        assertThat(groups(mounts, "3:cpuset:/other\n2:cpu,cpuacct:/node\n0::/\n")
                        .schedulingGroupOf(PID))
                .contains(root.resolve("cpu/node"));
        assertThat(groups(mounts, "2:cpu,cpuacct:/\n").schedulingGroupOf(PID)).isEmpty();
    }

    @Test
    void a_container_sees_its_own_group_at_the_mount_point() throws IOException {
        String mounts = mount("/docker/abc", "cpu", "cgroup", "rw,cpu");
        create("cpu/cpu.shares");

        assertThat(groups(mounts, "1:cpu:/docker/abc\n").schedulingGroupOf(PID)).contains(root.resolve("cpu"));
        assertThat(groups(mounts, "1:cpu:/docker/other\n").schedulingGroupOf(PID))
                .isEmpty();
    }

    @Test
    void in_version_2_the_nearest_group_with_the_cpu_controller_counts() throws IOException {
        String mounts = mount("/", "v2", "cgroup2", "rw");
        create("v2/system.slice/cpu.weight", "v2/system.slice/a.service/cgroup.procs", "v2/user.slice/cgroup.procs");

        assertThat(groups(mounts, "0::/system.slice/a.service\n").schedulingGroupOf(PID))
                .contains(root.resolve("v2/system.slice"));
        assertThat(groups(mounts, "0::/user.slice\n").schedulingGroupOf(PID)).isEmpty();
        assertThat(groups(mounts, "0::/../system.slice\n").schedulingGroupOf(PID))
                .isEmpty();
        assertThat(groups("", "0::/system.slice\n").schedulingGroupOf(PID)).isEmpty();
    }

    @Test
    void a_delegated_group_is_divided_and_the_agent_is_favoured() throws IOException {
        create("unit/cgroup.subtree_control", "unit/agent/cgroup.procs", "unit/postgres/cgroup.procs");
        create("unit/agent/cpu.weight", "unit/agent/memory.min", "unit/agent/memory.swap.max");
        Files.writeString(root.resolve("unit/cgroup.controllers"), "cpuset cpu memory pids\n");
        Files.writeString(root.resolve("unit/cgroup.procs"), "11\n0\n12\n");

        new DelegatedGroups(root.resolve("unit/agent"), true).create(pid -> pid == 12);

        assertThat(Files.readAllLines(root.resolve("unit/agent/cgroup.procs"))).containsOnly("11");
        assertThat(Files.readAllLines(root.resolve("unit/postgres/cgroup.procs")))
                .containsOnly("12");
        assertThat(root.resolve("unit/cgroup.subtree_control")).hasContent("+cpu\n+memory\n");
        assertThat(root.resolve("unit/agent/cpu.weight")).hasContent("400");
        assertThat(root.resolve("unit/agent/memory.min")).hasContent("320M");
        assertThat(root.resolve("unit/agent/memory.swap.max")).hasContent("0");
        assertThat(root.resolve("unit/agent/io.weight")).doesNotExist();
    }

    @Test
    void a_group_without_controllers_is_left_alone() throws IOException {
        create("unit/cgroup.procs", "unit/cgroup.controllers");

        assertThatThrownBy(() -> new DelegatedGroups(root.resolve("unit"), true).create(pid -> false))
                .hasMessageContaining("has none of the controllers");
        assertThat(root.resolve("unit/postgres")).doesNotExist();
    }

    private String mount(String visibleRoot, String directory, String type, String options) {
        return "30 25 0:26 " + visibleRoot + " " + root.resolve(directory) + " rw shared:4 - " + type + " cgroup "
                + options + "\n";
    }

    private ControlGroups groups(String mounts, String membership) throws IOException {
        create("proc/self/mountinfo", "proc/" + PID + "/cgroup");
        Files.writeString(root.resolve("proc/self/mountinfo"), "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n" + mounts);
        Files.writeString(root.resolve("proc/" + PID + "/cgroup"), membership);
        return ControlGroups.read(root.resolve("proc"));
    }

    private void create(String... files) throws IOException {
        for (String name : files) {
            Path file = root.resolve(name);
            Files.createDirectories(file.resolveSibling(""));
            Files.writeString(file, "");
        }
    }
}
