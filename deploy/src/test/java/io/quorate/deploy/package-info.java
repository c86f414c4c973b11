/**
 * Tests the distribution: its launchers, using a stub for Java, and the archive that {@code mvn package} builds. The
 * checks of the whole checkout are in {@code tidy}.
 */
@NullMarked
package io.quorate.deploy;

import org.jspecify.annotations.NullMarked;
