/**
 * Tests the monitoring views: the agents' status page in a real browser and compared with {@code clusterctl}, and the
 * files for Prometheus and Grafana. These tests use fake clusters. The tests with real ones are in
 * {@link io.quorate.deploy.monitoring}.
 */
@NullMarked
package io.quorate.deploy.page;

import org.jspecify.annotations.NullMarked;
