/** What the cluster relies on in the database and nobody may take from it for long: roles, rights, libraries. */
@NullMarked
package io.quorate.agent.postgres.repair;

import org.jspecify.annotations.NullMarked;
