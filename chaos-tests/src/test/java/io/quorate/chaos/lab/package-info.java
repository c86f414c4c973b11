/**
 * Tests the parts of the lab that need no container engine: names, files and arguments. The integration tests in this
 * package do need one.
 */
@NullMarked
package io.quorate.chaos.lab;

import org.jspecify.annotations.NullMarked;
