/**
 * Runs whole clusters on this machine. The scripts in {@code deploy/local} start packaged agents with real PostgreSQL
 * on free ports in a temporary directory, and the tests inject the faults that the design promises to survive.
 *
 * <p>{@link io.quorate.deploy.harness.SharedCluster} creates one cluster for all classes of a JVM. Each test passes it
 * on to the next, which waits until it is healthy. The checks that run after every fault are in
 * {@code Incident.report}. Start reading at {@code LocalCluster}.
 */
@NullMarked
package io.quorate.deploy.harness;

import org.jspecify.annotations.NullMarked;
