/** Replaces the data of the cluster: a major upgrade, a restore, or the return to the data from before either. */
@NullMarked
package io.quorate.agent.feature.upgrade;

import org.jspecify.annotations.NullMarked;
