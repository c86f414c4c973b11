/**
 * Contains the commands of {@code quorate-agent}, one class per command. Each command parses its arguments, reads the
 * configuration and delegates the work.
 *
 * <p>Results go to stdout and everything else to stderr. Invalid input produces a message and an exit code, never a
 * stack trace. Start reading at {@link io.quorate.agent.app.cli.AgentCli}.
 */
@NullMarked
package io.quorate.agent.app.cli;

import org.jspecify.annotations.NullMarked;
