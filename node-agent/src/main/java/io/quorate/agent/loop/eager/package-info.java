/**
 * Whom to believe that the primary is gone. {@link io.quorate.agent.loop.eager.SuspicionMonitor} listens in every turn of the loop, and tells the rule books
 * what it hears. All times of eager failover are here, and none of them has a part in its safety: a doubt may begin at any moment.
 */
@NullMarked
package io.quorate.agent.loop.eager;

import org.jspecify.annotations.NullMarked;
