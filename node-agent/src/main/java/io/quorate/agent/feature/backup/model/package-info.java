/** The values that describe backups, the repository and recovery targets. */
@NullMarked
package io.quorate.agent.feature.backup.model;

import org.jspecify.annotations.NullMarked;
