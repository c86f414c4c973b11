/**
 * Tests how existing servers are adopted, migrated and detached.
 * Start reading at {@code AdoptionIT}.
 */
@NullMarked
package io.quorate.deploy.adoption;

import org.jspecify.annotations.NullMarked;
