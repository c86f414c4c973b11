package io.quorate.agent.core.observation;

import io.quorate.consensus.model.Timeline;

/**
 * Commits that a rewind or a clone has removed from this node's data directory, and of which the node retains a copy.
 *
 * @param forkTimeline the last timeline that the node shared with the primary
 * @param isComplete false if part of the WAL could not be read, so that the count is a minimum
 * @param location the retained data directory, or the directory with the saved WAL
 */
public record RetainedCommits(Timeline forkTimeline, long count, boolean isComplete, String location) {}
