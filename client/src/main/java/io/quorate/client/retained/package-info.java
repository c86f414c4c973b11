/** The commands that list and delete the data that clones, rewinds, restores and upgrades have retained. */
@NullMarked
package io.quorate.client.retained;

import org.jspecify.annotations.NullMarked;
