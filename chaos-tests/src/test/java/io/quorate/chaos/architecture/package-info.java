/** Checks the dependency rules of the chaos tests on the compiled classes. */
@NullMarked
package io.quorate.chaos.architecture;

import org.jspecify.annotations.NullMarked;
