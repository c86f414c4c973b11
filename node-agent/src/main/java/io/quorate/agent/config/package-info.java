/**
 * Reads the agent configuration from a YAML file and environment variables, and checks the machine before anything is
 * started.
 *
 * <p>The configuration is parsed once into records that reject unsafe combinations. All errors are reported together,
 * each with the key, the actual value and the expected value. All defaults are defined in this package. A new setting
 * needs a line in {@code Schema}, a paragraph in the example file and a record component. Start reading at
 * {@link io.quorate.agent.config.ConfigFile}.
 */
@NullMarked
package io.quorate.agent.config;

import org.jspecify.annotations.NullMarked;
