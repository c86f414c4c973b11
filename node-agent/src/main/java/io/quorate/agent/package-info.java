/**
 * Contains the agent, the process that runs next to each PostgreSQL server. This package is the composition root: it
 * may use every subpackage, and no subpackage uses it. {@code ArchitectureTest} lists the directories in dependency order.
 * Start reading at {@link io.quorate.agent.AgentMain}.
 */
@NullMarked
package io.quorate.agent;

import org.jspecify.annotations.NullMarked;
