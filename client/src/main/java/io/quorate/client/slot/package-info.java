/** The commands that list and protect the replication slots of consumers. */
@NullMarked
package io.quorate.client.slot;

import org.jspecify.annotations.NullMarked;
