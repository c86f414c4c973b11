/** The command for the host of a pool of connections: {@code follow}. */
@NullMarked
package io.quorate.client.cli.pool;

import org.jspecify.annotations.NullMarked;
