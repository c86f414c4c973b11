/** Checks whether this host can serve the data of its server: databases, libraries, locales and collation versions. */
package io.quorate.agent.postgres.fitness;
