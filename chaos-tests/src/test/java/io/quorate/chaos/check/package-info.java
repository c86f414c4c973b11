/** Tests each anomaly with the smallest history that contains it, and with a similar history that is valid. */
@NullMarked
package io.quorate.chaos.check;

import org.jspecify.annotations.NullMarked;
