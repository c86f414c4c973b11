/** Opens the sessions of the agent with the local server and with the primary, and recovers from a refused login. */
@NullMarked
package io.quorate.agent.postgres.session;

import org.jspecify.annotations.NullMarked;
