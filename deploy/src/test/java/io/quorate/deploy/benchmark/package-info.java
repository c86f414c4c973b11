/**
 * Measures the speed and the cost of a cluster, also in comparison with Patroni.
 * Start reading at {@code BenchmarkIT}.
 */
@NullMarked
package io.quorate.deploy.benchmark;

import org.jspecify.annotations.NullMarked;
