/** The parts from which the composition root builds a running node, and the steps of its shutdown. */
@NullMarked
package io.quorate.agent.app.node;

import org.jspecify.annotations.NullMarked;
