/**
 * Checks the allowed dependencies within the agent, on the compiled classes. The rules themselves are tested in the
 * consensus module.
 */
@NullMarked
package io.quorate.agent.architecture;

import org.jspecify.annotations.NullMarked;
