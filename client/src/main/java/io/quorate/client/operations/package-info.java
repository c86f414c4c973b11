/** The commands that list and cancel the operations in progress, or wait for them. */
@NullMarked
package io.quorate.client.operations;

import org.jspecify.annotations.NullMarked;
