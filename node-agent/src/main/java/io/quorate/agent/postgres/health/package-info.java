/**
 * Runs health queries whose responses may be late, and collects the evidence that distinguishes a slow server from a
 * hung one.
 */
@NullMarked
package io.quorate.agent.postgres.health;

import org.jspecify.annotations.NullMarked;
