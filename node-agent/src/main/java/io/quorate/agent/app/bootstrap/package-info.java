/**
 * Bootstraps a new cluster, joins a new member to an existing one, applies a quorum recovery order, and refuses every
 * other start with an empty Raft log.
 *
 * <p>A Raft voter that lost its disk and restarted empty could vote a second time, and help elect a leader that lacks
 * entries it had acknowledged. Two such voters out of three could create a second cluster. A node therefore records,
 * outside its Raft log and its data directory, that it has been initialised, and a Raft group is created only if every
 * configured voter reports that it has never been initialised. A missing response never counts as such a report.
 *
 * <p>Start reading at {@link io.quorate.agent.app.bootstrap.BootstrapRules}, which makes the decision.
 * {@link io.quorate.agent.app.bootstrap.BootstrapProcess} sends the probes and writes the files.
 */
@NullMarked
package io.quorate.agent.app.bootstrap;

import org.jspecify.annotations.NullMarked;
