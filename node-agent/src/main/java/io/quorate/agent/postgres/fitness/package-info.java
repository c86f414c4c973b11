/** Checks whether this host can serve the data of its server: databases, libraries, locales and collation versions. */
@NullMarked
package io.quorate.agent.postgres.fitness;

import org.jspecify.annotations.NullMarked;
