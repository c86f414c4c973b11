/** Runs pgBackRest and pg_dump, inspects the repository, and recovers and checks restored data. */
@NullMarked
package io.quorate.agent.backup.engine;

import org.jspecify.annotations.NullMarked;
