/** The registry of the operations that this agent is running, such as a restore or a backup. */
@NullMarked
package io.quorate.agent.core.operations;

import org.jspecify.annotations.NullMarked;
