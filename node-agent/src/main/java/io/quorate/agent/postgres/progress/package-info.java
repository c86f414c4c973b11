/** Measures the progress of recovery and of checkpoints, and runs checkpoints at a rate that leaves the disk usable for clients. */
@NullMarked
package io.quorate.agent.postgres.progress;

import org.jspecify.annotations.NullMarked;
