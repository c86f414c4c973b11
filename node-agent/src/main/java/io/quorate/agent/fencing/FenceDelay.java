package io.quorate.agent.fencing;

import java.time.Duration;

/**
 * A guard's measurement of the delay that a fence of the real server would have had; see {@code measure_delay} in guard.sh.
 *
 * @param at the boot time of the measurement; zero if the guard has made none yet
 */
record FenceDelay(Duration at, Duration delay) {}
