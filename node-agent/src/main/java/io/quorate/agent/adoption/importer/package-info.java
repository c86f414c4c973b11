/**
 * What the files of Patroni and repmgr say, in our words: a node's file, the settings of all nodes, and what takes the place of the rest. Pure but for
 * {@link io.quorate.agent.adoption.importer.ImportSource#read}. Start reading at {@link io.quorate.agent.adoption.importer.Migration}.
 *
 * <p>Each setting is taken out of the {@code Entries} by whoever understands it. What is left over in the end has no counterpart and is told, so nothing
 * is passed over in silence.
 */
@NullMarked
package io.quorate.agent.adoption.importer;

import org.jspecify.annotations.NullMarked;
