/** The commands that reload, restart or rebuild the PostgreSQL server of a node. */
@NullMarked
package io.quorate.client.server;

import org.jspecify.annotations.NullMarked;
