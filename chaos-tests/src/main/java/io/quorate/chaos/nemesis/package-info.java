/**
 * The faults: how each kind is injected, how it is healed, and what evidence shows that it took effect. This package
 * does not evaluate the results. Start reading at {@link io.quorate.chaos.nemesis.Nemesis}.
 * {@link io.quorate.chaos.nemesis.Nemeses} lists all faults.
 */
@NullMarked
package io.quorate.chaos.nemesis;

import org.jspecify.annotations.NullMarked;
