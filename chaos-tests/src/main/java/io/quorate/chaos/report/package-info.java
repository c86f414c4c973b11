/**
 * Reports a run as a self-contained HTML page and as {@code results.json}. This package only renders its input and
 * checks nothing. Start at {@link io.quorate.chaos.report.ReportFiles}.
 */
@NullMarked
package io.quorate.chaos.report;

import org.jspecify.annotations.NullMarked;
