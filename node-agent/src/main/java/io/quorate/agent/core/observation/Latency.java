package io.quorate.agent.core.observation;

/**
 * Summarizes how long the flushes of a disk, or the status reports to a node, have taken in the last five periods of 4 s.
 *
 * @param sustainedMs the fourth-highest of the period means, which a single stall does not raise
 * @param typicalMs the mean of the median period
 * @param recentMs the duration of the longest attempt of the last 3 s, or of the last attempt if that is older
 * @param latestMs the duration of the last attempt, or the age of the current one if that is longer
 * @param latePercent the share of the attempts that took as long as a TCP retransmission
 */
public record Latency(int sustainedMs, int typicalMs, int recentMs, int latestMs, int latePercent) {
    public Latency withRecentMs(int millis) {
        return new Latency(sustainedMs, typicalMs, millis, latestMs, latePercent);
    }
}
