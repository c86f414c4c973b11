package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.UpstreamAnswer.Verdict;

/**
 * Simulates the WAL senders of a fake primary. They send all WAL that a standby lacks, unless a test has injected a
 * fault. This class is thread-safe.
 */
final class FakeSenders {
    private boolean areRefused;
    private boolean isWalGone;
    private boolean isSlotMissing;

    /** Sets whether all connections are refused, as when no connection slot is free or the password is wrong. */
    synchronized void refuse(boolean isOn) {
        areRefused = isOn;
    }

    /** Sets whether the WAL that a standby needs has been removed, so that it can never catch up. */
    synchronized void removeWal(boolean isOn) {
        isWalGone = isOn;
    }

    /**
     * Sets whether the replication slots are missing, so that no WAL is sent although the standby's WAL is compatible.
     */
    synchronized void loseSlots(boolean isOn) {
        isSlotMissing = isOn;
    }

    synchronized boolean send(FakeWal standbys, FakeWal own) {
        return !areRefused && !isWalGone && !isSlotMissing && standbys.isPartOf(own);
    }

    synchronized Verdict verdict(FakeWal standbys, FakeWal own) {
        if (areRefused) {
            return Verdict.NOT_KNOWN;
        }
        if (!standbys.isPartOf(own)) {
            return Verdict.DIVERGED;
        }
        if (isWalGone) {
            return Verdict.WAL_GONE;
        }
        return isSlotMissing ? Verdict.FITS : Verdict.READY;
    }
}
