/**
 * Tests how a former primary or an outdated standby becomes a standby again.
 * Start reading at {@code RejoinIT}.
 */
@NullMarked
package io.quorate.deploy.rejoin;

import org.jspecify.annotations.NullMarked;
