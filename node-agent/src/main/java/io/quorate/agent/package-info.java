/**
 * Contains the agent, the process that runs next to each PostgreSQL server. Start reading at
 * {@link io.quorate.agent.AgentMain}.
 */
@NullMarked
package io.quorate.agent;

import org.jspecify.annotations.NullMarked;
