/** The {@code clusterctl detach} command and its output. */
@NullMarked
package io.quorate.client.detach;

import org.jspecify.annotations.NullMarked;
