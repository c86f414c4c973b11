package io.quorate.chaos.lab;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Limits the processors, the memory and the disk bandwidth of a host. It is used by one thread at a time. */
public final class HostResources {
    private static final long MEGABYTE = 1 << 20;

    /**
     * Allocates memory until the kernel kills the allocating process, and repeats that. The limits on address space and time protect the test machine
     * if the host's memory limit has no effect or the test dies.
     */
    private static final String CONSUME_MEMORY = "setsid timeout 600 sh -c 'ulimit -v 1048576; while :; do"
            + " (echo 1000 >/proc/self/oom_score_adj; exec tail /dev/zero); sleep 0.2; done' </dev/null >/dev/null 2>&1 & echo $!";

    private final LabContainer container;
    private final Optional<Disk> dataDisk;
    private Optional<String> allProcessors = Optional.empty();
    private Optional<String> memoryConsumer = Optional.empty();
    private boolean isMemoryLimited;
    private boolean isBandwidthLimited;

    HostResources(LabContainer container, Optional<Disk> dataDisk) {
        this.container = container;
        this.dataDisk = dataDisk;
    }

    /** Restricts all processes of the host to one processor. */
    public void useOneProcessor() {
        String all = allProcessors.orElseGet(() -> new HostProcesses(container.pid()).allowedProcessors());
        allProcessors = Optional.of(all);
        List<String> numbers = List.of(all.split("[,-]"));
        container.useProcessors(numbers.getLast());
    }

    /** Limits the host's memory to its current use without the page cache plus some headroom, and starts a process that keeps exhausting it. */
    public void exhaustMemory(int headroomMegabytes) {
        ControlGroup group = ControlGroup.of(container.pid());
        isMemoryLimited = true;
        group.limitMemory(group.unreclaimableMemory() + headroomMegabytes * MEGABYTE);
        memoryConsumer = Optional.of(container.exec("sh", "-c", CONSUME_MEMORY).text());
    }

    /** Returns how often the host has reached its memory limit. */
    public long memoryLimitHits() {
        return ControlGroup.of(container.pid()).memoryLimitHits();
    }

    /** Limits the rate at which the host writes to its data disk. */
    public void limitBandwidth(int megabytesPerSecond) {
        isBandwidthLimited = true;
        ControlGroup.of(container.pid()).limitBandwidth(dataDisk.orElseThrow().device(), megabytesPerSecond * MEGABYTE);
    }

    /** Returns how long it takes to write and flush this amount on the data disk. */
    public Duration timeToWrite(int megabytes) {
        String file = Host.DATA_DISK + "/bandwidth";
        long begin = System.nanoTime();
        container
                .exec(
                        "sh",
                        "-c",
                        "dd if=/dev/zero of=" + file + " bs=1M count=" + megabytes + " conv=fsync && rm " + file)
                .text();
        return Duration.ofNanos(System.nanoTime() - begin);
    }

    /** Removes all limits that this object has set. */
    public void restore() {
        allProcessors.ifPresent(container::useProcessors);
        allProcessors = Optional.empty();
        if (isMemoryLimited) {
            ControlGroup.of(container.pid()).unlimitMemory();
            isMemoryLimited = false;
        }
        memoryConsumer.ifPresent(group -> container.exec("bash", "-c", "kill -KILL -- -" + group));
        memoryConsumer = Optional.empty();
        if (isBandwidthLimited) {
            ControlGroup.of(container.pid())
                    .unlimitBandwidth(dataDisk.orElseThrow().device());
            isBandwidthLimited = false;
        }
    }
}
