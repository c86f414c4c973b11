package io.quorate.agent.fencing;

import java.time.Duration;

/**
 * A guard's measurement of the delay that a fence of the real server would have had; see {@code rehearse} in guard.sh.
 *
 * @param at the boot time of the measurement; zero if the guard has made none yet
 */
record Rehearsal(Duration at, Duration delay) {}
