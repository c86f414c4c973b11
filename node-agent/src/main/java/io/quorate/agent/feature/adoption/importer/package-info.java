/**
 * Converts Patroni and repmgr configuration files into an agent configuration file, cluster-wide parameters, and
 * remarks about the remaining settings. Only {@link io.quorate.agent.feature.adoption.importer.ImportSource#read} has side
 * effects. Start reading at {@link io.quorate.agent.feature.adoption.importer.Migration}.
 *
 * <p>Each setting is removed from the {@code Entries} by the code that converts it. Whatever remains has no equivalent
 * and is reported, so no setting is ignored silently.
 */
@NullMarked
package io.quorate.agent.feature.adoption.importer;

import org.jspecify.annotations.NullMarked;
