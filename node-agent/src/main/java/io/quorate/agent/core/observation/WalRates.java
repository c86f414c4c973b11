package io.quorate.agent.core.observation;

/** How fast a standby has received and replayed WAL in the last few seconds, in bytes per second. */
public record WalRates(long received, long replayed) {}
