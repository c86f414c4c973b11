/**
 * Manages identities: the cluster's certificate authority, the certificates of nodes and users, and their verification.
 * This package does not handle connections.
 */
@NullMarked
package io.quorate.agent.pki;

import org.jspecify.annotations.NullMarked;
