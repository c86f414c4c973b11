/** Keeps the reference pages of the manual equal to the code. The tests of all modules that own such a page use it. */
@NullMarked
package io.quorate.consensus.manual;

import org.jspecify.annotations.NullMarked;
