/** The {@code clusterctl member} commands and their output. */
@NullMarked
package io.quorate.client.member;

import org.jspecify.annotations.NullMarked;
