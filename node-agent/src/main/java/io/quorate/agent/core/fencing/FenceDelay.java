package io.quorate.agent.core.fencing;

import java.time.Duration;

/**
 * A guard's measurement of how long it would have taken to fence the real server; see {@code measure_delay} in
 * guard.sh.
 *
 * @param at the boot time of the measurement; zero if the guard has made none yet
 */
record FenceDelay(Duration at, Duration delay) {}
