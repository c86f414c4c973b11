/** Checks and repairs what the cluster relies on in the database: roles, privileges and libraries. */
@NullMarked
package io.quorate.agent.postgres.repair;

import org.jspecify.annotations.NullMarked;
