package io.quorate.agent.feature.backup.model;

import java.time.Instant;

/**
 * A verification that failed and that no successful one has followed yet.
 *
 * @param node the name of the node that ran it
 * @param system the identifier of the cluster's database system at that time, unsigned
 * @param suspendsExpiry whether a backup that counts as valid may not be restorable, so that older backups must not
 *     expire
 */
public record FailedVerification(String node, long system, Instant at, boolean suspendsExpiry, String reason) {}
