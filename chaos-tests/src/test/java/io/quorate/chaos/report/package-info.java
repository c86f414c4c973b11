/** Compares the HTML report and the results of a small run with golden files. */
@NullMarked
package io.quorate.chaos.report;

import org.jspecify.annotations.NullMarked;
