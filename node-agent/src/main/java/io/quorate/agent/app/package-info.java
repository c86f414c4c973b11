/**
 * The command line, the first start of a node, and the parts from which a running node is built.
 */
@NullMarked
package io.quorate.agent.app;

import org.jspecify.annotations.NullMarked;
