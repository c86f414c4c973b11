/** Connects a standby cluster to its source, and serves its promotion and demotion. */
@NullMarked
package io.quorate.agent.feature.standbycluster;

import org.jspecify.annotations.NullMarked;
