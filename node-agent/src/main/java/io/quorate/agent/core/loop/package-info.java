/**
 * The control loop, which observes, decides and acts. One thread owns the agent's state
 * ({@link io.quorate.agent.core.loop.AgentLoop}), and other threads pass values to it.
 *
 * <p>This package contains no policy: decisions come from {@link io.quorate.agent.core.decision}. Long operations run one at
 * a time on a separate thread. Killing PostgreSQL runs on yet another thread, so that nothing can delay it. Start
 * reading at {@code AgentLoop#iterate}.
 */
@NullMarked
package io.quorate.agent.core.loop;

import org.jspecify.annotations.NullMarked;
