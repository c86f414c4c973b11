/** Checks the client's package dependency rules against the compiled classes. */
@NullMarked
package io.quorate.client.architecture;

import org.jspecify.annotations.NullMarked;
