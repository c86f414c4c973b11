/** Tests the validation and the file formats of histories. */
@NullMarked
package io.quorate.chaos.history;

import org.jspecify.annotations.NullMarked;
