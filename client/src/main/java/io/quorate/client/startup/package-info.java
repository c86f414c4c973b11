/** Shortens the start of clusterctl by loading classes ahead of their use. */
@NullMarked
package io.quorate.client.startup;

import org.jspecify.annotations.NullMarked;
