package io.quorate.agent.core.server;

import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;

/**
 * The result of a promotion: the server writes on {@code timeline}, which forked from {@code parentTimeline} at
 * {@code forkLsn}.
 */
public record Promoted(Timeline timeline, Timeline parentTimeline, Lsn forkLsn) {}
