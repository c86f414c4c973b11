/** PostgreSQL's binary file formats, and the major versions for which the agent knows them. */
@NullMarked
package io.quorate.agent.postgres.format;

import org.jspecify.annotations.NullMarked;
