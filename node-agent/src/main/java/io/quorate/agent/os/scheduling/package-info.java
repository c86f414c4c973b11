/**
 * Protects the agent and its guards from the load of PostgreSQL's sessions, with control groups and scheduling priorities, and determines
 * which protection is in effect.
 *
 * <p>Start with {@link io.quorate.agent.os.scheduling.LoadProtection}.
 */
@NullMarked
package io.quorate.agent.os.scheduling;

import org.jspecify.annotations.NullMarked;
