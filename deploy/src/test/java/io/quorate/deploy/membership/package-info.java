/**
 * Tests how nodes form, join and leave a cluster.
 * Start reading at {@code BootstrapIT}.
 */
@NullMarked
package io.quorate.deploy.membership;

import org.jspecify.annotations.NullMarked;
