/**
 * What was decided, told to people. {@link io.quorate.agent.events.Journal} is where every part of the agent tells it; {@link
 * io.quorate.agent.events.ReplicatedJournal} takes it to the cluster's log of decisions. Nothing here decides, and nobody waits for it: an
 * agent whose journal is stuck does its work.
 */
@NullMarked
package io.quorate.agent.events;

import org.jspecify.annotations.NullMarked;
