/** Manages the new and the retained data directories during an upgrade or a restore. */
@NullMarked
package io.quorate.agent.postgres.staging;

import org.jspecify.annotations.NullMarked;
