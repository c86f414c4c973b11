package io.quorate.chaos.lab;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Limits the outgoing bandwidth of a host with a token bucket (tc-tbf(8)). That is available in every kernel that runs
 * containers, whereas a constant delay (netem) is not.
 */
public final class SlowNetwork {
    private static final Pattern WAITS = Pattern.compile("overlimits (\\d+)");

    private SlowNetwork() {}

    public static void begin(Host host) {
        host.exec(
                        "tc", "qdisc", "replace", "dev", "eth0", "root", "tbf", "rate", "256kbit", "burst", "1600",
                        "latency", "2000ms")
                .text();
    }

    /** Removes the limit, if there is one. */
    public static void end(Host host) {
        host.exec("sh", "-c", "tc qdisc del dev eth0 root 2>/dev/null; true").text();
    }

    /** Returns how often packets were delayed. */
    public static long delayed(Host host) {
        Matcher waits = WAITS.matcher(
                host.exec("tc", "-s", "qdisc", "show", "dev", "eth0").text());
        return waits.find() ? Long.parseLong(waits.group(1)) : 0;
    }
}
