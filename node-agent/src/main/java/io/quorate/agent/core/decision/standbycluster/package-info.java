/** Decides which source host a standby cluster follows, and whether a cluster may be promoted or demoted. */
@NullMarked
package io.quorate.agent.core.decision.standbycluster;

import org.jspecify.annotations.NullMarked;
