/** Formats tables, JSON, YAML and terminal styles. These classes have no side effects. */
@NullMarked
package io.quorate.client.output;

import org.jspecify.annotations.NullMarked;
