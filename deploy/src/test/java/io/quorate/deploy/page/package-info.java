/**
 * What people look at: the agents' page in a real browser, beside {@code clusterctl}, and the files for Prometheus and Grafana. Clusters are
 * made up here; the tests with real ones are in {@link io.quorate.deploy.cluster}.
 */
@NullMarked
package io.quorate.deploy.page;

import org.jspecify.annotations.NullMarked;
