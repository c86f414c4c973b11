/** Code that deliberately violates the architecture rules. Only {@code ArchitectureRulesTest} uses it. */
@NullMarked
package io.quorate.consensus.architecture.sample;

import org.jspecify.annotations.NullMarked;
