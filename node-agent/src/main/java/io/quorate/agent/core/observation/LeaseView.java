package io.quorate.agent.core.observation;

/**
 * Whether this node may accept writes, according to its own lease clock.
 *
 * @param hasDeadline whether a renewal in the current epoch was applied, or a live guard still has the deadline of one
 * @param isSafe whether the deadline is in the future
 */
public record LeaseView(boolean hasDeadline, boolean isSafe) {
    public static final LeaseView NONE = new LeaseView(false, false);
}
