/**
 * Generates the command reference, the man pages and the lists of codes, and checks the command lines in the manual.
 * Start reading at {@code CommandReferenceTest}.
 */
@NullMarked
package io.quorate.deploy.manual;

import org.jspecify.annotations.NullMarked;
