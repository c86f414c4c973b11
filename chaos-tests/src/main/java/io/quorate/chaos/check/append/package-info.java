/**
 * Detects anomalies in transactions over append-only lists. The method is that of Kingsbury and Alvaro (Elle, VLDB
 * 2020, arXiv 2003.10554). Because every element is appended once, a read reveals all earlier versions, and thus the
 * dependencies between transactions. Anomalies are cycles of dependencies (Adya 1999). The cost is linear in the number
 * of operations, except for reads of long lists. Start at {@link io.quorate.chaos.check.append.AppendChecker}.
 */
@NullMarked
package io.quorate.chaos.check.append;

import org.jspecify.annotations.NullMarked;
