/** Parses cron schedules and computes when the next job is due. */
@NullMarked
package io.quorate.agent.backup.schedule;

import org.jspecify.annotations.NullMarked;
