/** Collects and redacts a node's part of a support bundle. */
@NullMarked
package io.quorate.agent.feature.support;

import org.jspecify.annotations.NullMarked;
