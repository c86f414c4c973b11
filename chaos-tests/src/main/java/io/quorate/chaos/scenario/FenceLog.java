package io.quorate.chaos.scenario;

import io.quorate.chaos.history.Recorder;
import io.quorate.chaos.lab.Lab;
import io.quorate.chaos.report.HostLane.Fence;
import io.quorate.common.LegacyText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;

/**
 * Collects from the guard logs when the guards of each host killed PostgreSQL, for the timeline picture. The logs use
 * the time since the test machine booted, which all containers share. A log is lost when its host stops, so
 * {@link #collect} must be called while all hosts are running.
 */
final class FenceLog {

    /**
     * Two entries of one guard that are closer than this are the same event. A guard finishes fencing long before it
     * can fence again.
     */
    private static final Duration SAME = Duration.ofMillis(500);

    private static final Duration UNIT = Duration.ofMillis(10);

    private final Lab lab;
    private final Recorder recorder;
    private final long begin;
    private final Map<String, List<Fence>> fences = new TreeMap<>();

    FenceLog(Lab lab, Recorder recorder) {
        this.lab = lab;
        this.recorder = recorder;
        this.begin = recorder.now();
    }

    void collect() {
        List<String> logs = lab.queryHosts(host -> host.exec("sh", "-c", "cat /run/quorate/guard.log 2>/dev/null; true")
                .stdout());
        long now = recorder.now();
        long bootTime = bootTime();
        for (int i = 0; i < logs.size(); i++) {
            String host = lab.hosts().get(i).name();
            logs.get(i)
                    .lines()
                    .map(LegacyText.GUARD_FENCED::matcher)
                    .filter(Matcher::matches)
                    .forEach(fenced -> {
                        long units = bootTime - Long.parseLong(fenced.group(2));
                        Fence fence = new Fence(
                                now - UNIT.multipliedBy(units).toNanos(), fenced.group(1) + ": the lease had expired");
                        add(host, fence);
                    });
        }
    }

    /** Adds the event unless it is already known. Every poll finds each event again, with a slightly different time. */
    private void add(String host, Fence fence) {
        List<Fence> known = fences.computeIfAbsent(host, name -> new ArrayList<>());
        boolean isKnown = known.stream()
                .anyMatch(other ->
                        other.what().equals(fence.what()) && Math.abs(other.time() - fence.time()) < SAME.toNanos());
        if (fence.time() >= begin && !isKnown) {
            known.add(fence);
        }
    }

    List<Fence> of(String host) {
        return List.copyOf(fences.getOrDefault(host, List.of()));
    }

    /** Returns the time since boot in units of 10 ms (see "uptime" in proc(5)). */
    private static long bootTime() {
        try {
            String seconds = Files.readString(Path.of("/proc/uptime")).split(" ", 2)[0];
            return Math.round(Double.parseDouble(seconds) * 100);
        } catch (IOException e) {
            throw new UncheckedIOException("could not read /proc/uptime", e);
        }
    }
}
