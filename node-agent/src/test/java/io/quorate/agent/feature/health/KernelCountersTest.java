package io.quorate.agent.feature.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.quorate.agent.core.observation.DiskCounters;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reads imitations of sysfs, cgroupfs and procfs. */
class KernelCountersTest {
    @TempDir
    Path sys;

    @Test
    void a_logical_volume_on_an_array_of_partitions_counts_each_whole_disk_once() throws IOException {
        device("sda");
        device("sdb");
        write("sda/sda1/partition", "1");
        write("sda/sda2/partition", "2");
        write("sdb/sdb1/partition", "1");
        device("md0", "sda/sda1", "sdb/sdb1");
        device("dm-0", "md0", "sda/sda2");

        DiskCounters counters = readOn("dm-0");

        assertThat(counters.disks()).hasSize(2);
        assertThat(counters.operations()).isEqualTo(2 * 1111);
        assertThat(counters.bytes()).isEqualTo(2 * 222 * 512);
        assertThat(counters.requestMs()).isEqualTo(2 * 3333);
    }

    @Test
    void a_file_system_without_a_block_device_is_unknown() {
        assertThatIOException()
                .isThrownBy(() -> new KernelDisks(Path.of("/sys")).read(List.of(Path.of("/proc")), false));
    }

    @Test
    void a_disk_without_statistics_is_unknown() throws IOException {
        device("sda");
        write("sda/queue/iostats", "0");
        assertThatIOException().isThrownBy(() -> readOn("sda"));
    }

    @Test
    void a_loop_device_on_a_file_system_without_counters_is_unknown() throws IOException {
        device("loop0");
        write("loop0/loop/backing_file", "/proc/version");
        assertThatIOException().isThrownBy(() -> readOn("loop0"));
    }

    @ParameterizedTest
    @CsvSource({
        "0::/a/b, a/io.max, 8:0 rbps=max wbps=max riops=max wiops=20, true",
        "0::/a/b, a/b/io.max, 8:0 rbps=max wbps=max riops=max wiops=max, false",
        "0::/a/b, c/io.max, 8:0 rbps=1000 wbps=max riops=max wiops=max, false",
        "0::/, io.max, 8:0 rbps=1000 wbps=max riops=max wiops=max, true",
        "7:blkio:/a/b, blkio/a/blkio.throttle.write_iops_device, 8:0 20, true",
        "7:blkio:/docker/x, blkio/blkio.throttle.read_bps_device, 8:0 1000, true",
        "7:blkio:/a, blkio/a/blkio.throttle.read_bps_device, '', false"
    })
    void a_limit_of_the_control_group_or_an_ancestor_is_found(
            String membership, String file, String content, boolean isLimited) throws IOException {
        write("cgroup.procs", "");
        write("blkio/cgroup.procs", "");
        write(file, content);
        assertThat(IoThrottle.isLimited("3:cpu:/\n" + membership + "\n", sys)).isEqualTo(isLimited);
    }

    @Test
    void a_control_group_that_is_not_mounted_is_unknown() {
        assertThatIOException().isThrownBy(() -> IoThrottle.isLimited("0::/system.slice", sys));
    }

    @Test
    void the_loopback_interface_is_no_link() {
        String table = """
            Inter-|   Receive                                                |  Transmit
             face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed
                lo: 999 9 0 0 0 0 0 0 999 9 0 0 0 0 0 0
              eth0:12345678901 5 0 0 0 0 0 0   700 7 0 0 0 0 0 0
            """;
        assertThat(WorkloadProbe.parseInterfaces(table))
                .isEqualTo(Map.of("eth0 received", 12_345_678_901L, "eth0 sent", 700L));
    }

    private DiskCounters readOn(String device) throws IOException {
        KernelDisks disks = new KernelDisks(sys);
        Files.createDirectories(sys.resolve("dev/block"));
        Files.createSymbolicLink(disks.deviceOf(sys), sys.resolve(device));
        return disks.read(List.of(sys, sys.resolve("dev")), false);
    }

    private void device(String name, String... below) throws IOException {
        write(name + "/queue/iostats", "1");
        write(name + "/stat", "   1 7 2 3   10 7 20 30 7 7 7 100 7 200 300 1000 3000");
        Path links = Files.createDirectory(sys.resolve(name).resolve("slaves"));
        for (String each : below) {
            Files.createSymbolicLink(links.resolve(each.replace('/', '-')), sys.resolve(each));
        }
    }

    private void write(String name, String content) throws IOException {
        Path file = sys.resolve(name);
        Files.createDirectories(file.resolve("..").normalize());
        Files.writeString(file, content + "\n");
    }
}
