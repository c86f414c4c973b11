/**
 * Tests restarts, parameter changes and the other planned operations.
 * Start reading at {@code RollingRestartIT}.
 */
@NullMarked
package io.quorate.deploy.maintenance;

import org.jspecify.annotations.NullMarked;
