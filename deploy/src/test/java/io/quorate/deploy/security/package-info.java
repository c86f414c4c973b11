/**
 * Tests certificates, permissions and the protection of secrets.
 * Start reading at {@code StrangerIT}.
 */
@NullMarked
package io.quorate.deploy.security;

import org.jspecify.annotations.NullMarked;
