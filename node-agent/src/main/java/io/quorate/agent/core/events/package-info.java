/**
 * Records decisions in the event log for operators. Every part of the agent reports to {@link
 * io.quorate.agent.core.events.Journal}, and {@link io.quorate.agent.core.events.ReplicatedJournal} appends the events to the
 * cluster's event log. This package makes no decisions, and no other code waits for it, so an agent keeps working if
 * its journal is stuck.
 */
@NullMarked
package io.quorate.agent.core.events;

import org.jspecify.annotations.NullMarked;
