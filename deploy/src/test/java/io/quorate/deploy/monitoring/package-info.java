/**
 * Tests what the status, the alerts and the web page report.
 * Start reading at {@code ClusterctlIT}.
 */
@NullMarked
package io.quorate.deploy.monitoring;

import org.jspecify.annotations.NullMarked;
