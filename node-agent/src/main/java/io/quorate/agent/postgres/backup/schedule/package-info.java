/** Parses cron schedules and computes when the next job is due. */
@NullMarked
package io.quorate.agent.postgres.backup.schedule;

import org.jspecify.annotations.NullMarked;
