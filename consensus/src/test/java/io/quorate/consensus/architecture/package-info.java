/**
 * Checks the dependencies between the compiled classes. {@link io.quorate.consensus.architecture.Purity} defines a pure
 * package, and the agent's tests use it too. This module's rules are in {@code ArchitectureTest}, and those for
 * {@code io.quorate.common} are in {@code CommonArchitectureTest}. The package {@code sample} contains code that
 * violates the rules, to test the rules themselves.
 */
@NullMarked
package io.quorate.consensus.architecture;

import org.jspecify.annotations.NullMarked;
