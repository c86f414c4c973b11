/**
 * Tests sites, read replicas, standby clusters and logical consumers.
 * Start reading at {@code SitesIT}.
 */
@NullMarked
package io.quorate.deploy.replication;

import org.jspecify.annotations.NullMarked;
