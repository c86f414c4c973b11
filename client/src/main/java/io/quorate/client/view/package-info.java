/** Deprecated types that keep programs working that were written for version 0.1.0. Quorate itself does not use them. */
@NullMarked
package io.quorate.client.view;

import org.jspecify.annotations.NullMarked;
