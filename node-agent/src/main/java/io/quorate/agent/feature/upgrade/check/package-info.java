/** Checks whether a major upgrade or its rollback can succeed, and reports what would stop working. */
@NullMarked
package io.quorate.agent.feature.upgrade.check;

import org.jspecify.annotations.NullMarked;
