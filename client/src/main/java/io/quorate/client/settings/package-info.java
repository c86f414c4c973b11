/** The {@code clusterctl settings} commands and their output. */
@NullMarked
package io.quorate.client.settings;

import org.jspecify.annotations.NullMarked;
