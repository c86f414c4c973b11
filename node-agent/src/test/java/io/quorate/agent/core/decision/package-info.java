/** Tests the rule tables. The tests are fast, have no side effects, and are the best place to read the policy. */
@NullMarked
package io.quorate.agent.core.decision;

import org.jspecify.annotations.NullMarked;
