/** Accepts scheduled switchovers and restarts, and carries them out when they are due. */
@NullMarked
package io.quorate.agent.api.schedule;

import org.jspecify.annotations.NullMarked;
