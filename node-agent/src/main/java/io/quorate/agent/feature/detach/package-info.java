/** Returns a data directory to the operator as an ordinary PostgreSQL data directory. */
@NullMarked
package io.quorate.agent.feature.detach;

import org.jspecify.annotations.NullMarked;
