/** The {@code clusterctl recover-quorum} command and its output. */
@NullMarked
package io.quorate.client.recovery;

import org.jspecify.annotations.NullMarked;
