/**
 * Defines the test tiers, which determine when each plan runs. They need a container engine, and root privileges for
 * disk faults.
 */
@NullMarked
package io.quorate.chaos.scenario;

import org.jspecify.annotations.NullMarked;
