/**
 * The safety core: what a node observes, the rules by which it decides, the loop that acts on them, and fencing. It uses
 * only {@code os}, and reaches PostgreSQL through the interfaces in {@code core.server}. Start reading at
 * {@code node-agent/docs/safety.md}.
 */
@NullMarked
package io.quorate.agent.core;

import org.jspecify.annotations.NullMarked;
