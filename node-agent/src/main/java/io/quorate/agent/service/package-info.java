/**
 * Integrates the agent process with its machine: allows only one agent per node, accepts requests to stop the node, and
 * reports the agent's state to the service manager.
 */
@NullMarked
package io.quorate.agent.service;

import org.jspecify.annotations.NullMarked;
