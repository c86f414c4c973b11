/**
 * Checks the text of the entire checkout for problems that no compiler detects. {@code TidyTest} runs every check and
 * prints each finding as {@code file:line: what and why}. {@code TidyChecksTest} tests the checks themselves. The
 * banned words, and the third-party names that may contain them, are listed in {@code src/test/resources/tidy}.
 */
@NullMarked
package io.quorate.deploy.tidy;

import org.jspecify.annotations.NullMarked;
