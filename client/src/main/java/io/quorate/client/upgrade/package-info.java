/** The {@code clusterctl upgrade-server} command and its output. */
@NullMarked
package io.quorate.client.upgrade;

import org.jspecify.annotations.NullMarked;
