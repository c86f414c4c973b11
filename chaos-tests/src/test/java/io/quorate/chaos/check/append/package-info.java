/** Tests each transaction anomaly with the smallest history that contains it. */
@NullMarked
package io.quorate.chaos.check.append;

import org.jspecify.annotations.NullMarked;
