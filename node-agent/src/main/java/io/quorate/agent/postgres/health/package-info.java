/** Health queries that may be answered late, and the evidence that distinguishes a slow server from one that hangs. */
@NullMarked
package io.quorate.agent.postgres.health;

import org.jspecify.annotations.NullMarked;
