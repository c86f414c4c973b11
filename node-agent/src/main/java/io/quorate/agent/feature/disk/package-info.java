/** Keeps disk space available for the Raft log and the state files when other programs fill the volume. */
@NullMarked
package io.quorate.agent.feature.disk;

import org.jspecify.annotations.NullMarked;
