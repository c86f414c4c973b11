/** The {@code clusterctl backup} and {@code clusterctl restore} commands and their output. */
@NullMarked
package io.quorate.client.backup;

import org.jspecify.annotations.NullMarked;
