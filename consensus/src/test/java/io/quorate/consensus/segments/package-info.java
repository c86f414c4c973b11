/** Shared memory that the servers of tests leave on the machine, for the tests of every module. */
@NullMarked
package io.quorate.consensus.segments;

import org.jspecify.annotations.NullMarked;
