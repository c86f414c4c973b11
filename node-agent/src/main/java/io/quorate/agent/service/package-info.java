/**
 * The agent's process as this machine knows it: one for each node, which can be asked to stop the node, and which tells the service manager
 * how it is.
 */
@NullMarked
package io.quorate.agent.service;

import org.jspecify.annotations.NullMarked;
