/**
 * Describes, as data, what a DBA does on an ordinary day: each action, how it is reverted, and what the cluster must
 * report in the meantime. This package has no side effects. Start with {@link io.quorate.chaos.day.Act}.
 */
@NullMarked
package io.quorate.chaos.day;

import org.jspecify.annotations.NullMarked;
