/** Runs pgBackRest and pg_dump, inspects the repository, and recovers and checks restored data. */
@NullMarked
package io.quorate.agent.feature.backup.engine;

import org.jspecify.annotations.NullMarked;
