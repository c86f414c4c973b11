package io.quorate.chaos.lab;

import java.time.Duration;

/**
 * Falsifies the wall clock of a host's programs with libfaketime, which a shape with false clocks preloads into each of
 * them. Monotonic clocks stay correct. To make a host stand still so that time jumps for it, use {@link Host#pause}.
 */
public final class FalseClock {
    /** The file from which libfaketime reads its offset, once a second. */
    private static final String FILE = "/etc/faketimerc";

    /** The clock runs fast as long as this file exists. */
    private static final String DRIFTS = "/run/clock-drifts";

    private static final String QUERY_SERVER_TIME = "PGCONNECT_TIMEOUT=5 timeout 20 psql -X -At -U postgres -d app"
            + " -h \"$(sed -n 5p " + Host.DATA_DISK + "/data/postmaster.pid)\" -p " + Lab.POSTGRES_PORT
            + " -c 'SELECT (extract(epoch FROM clock_timestamp()) * 1000)::bigint'";

    private final Host host;

    public FalseClock(Host host) {
        this.host = host;
    }

    /**
     * Sets the offset of the wall clock.
     *
     * @param offset the offset in the format of faketime(1), such as {@code +300s}
     */
    public void set(String offset) {
        // Replace the file atomically, because a program would accept a partially written offset.
        host.exec("sh", "-c", "echo '" + offset + "' >" + FILE + ".new && mv " + FILE + ".new " + FILE)
                .text();
    }

    /**
     * Increases the offset by one second every second. The library can speed up a clock by itself, but then it also
     * shortens timeouts, and a JVM's selectors return constantly.
     */
    public void runTwiceAsFast() {
        host.exec(
                        "sh",
                        "-c",
                        "touch " + DRIFTS + "; (n=0; while [ -e " + DRIFTS + " ]; do n=$((n + 1)); echo +${n}s >" + FILE
                                + ".new; mv " + FILE + ".new " + FILE + "; sleep 1; done) >/dev/null 2>&1 &")
                .text();
    }

    public void reset() {
        host.exec("sh", "-c", "rm -f " + DRIFTS + "; sleep 1.5").text();
        set("+0");
    }

    /** Returns how far PostgreSQL's clock is ahead of the test machine's, or zero if PostgreSQL does not respond. */
    public Duration error() {
        ExecResult answer = host.execAsAccount("sh", "-c", QUERY_SERVER_TIME);
        long now = System.currentTimeMillis();
        return answer.isSuccess() ? Duration.ofMillis(Long.parseLong(answer.text()) - now) : Duration.ZERO;
    }
}
