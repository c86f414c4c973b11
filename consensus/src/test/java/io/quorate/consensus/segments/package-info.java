/** Cleans up the shared memory that test servers leave on the machine. The tests of every module use this package. */
@NullMarked
package io.quorate.consensus.segments;

import org.jspecify.annotations.NullMarked;
