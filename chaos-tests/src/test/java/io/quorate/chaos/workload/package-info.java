/** Tests the random operations that clients generate. */
@NullMarked
package io.quorate.chaos.workload;

import org.jspecify.annotations.NullMarked;
