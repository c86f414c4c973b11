/**
 * Tests the signed packages, the systemd units and the Ansible role.
 * Start reading at {@code UpdatesSystemdIT}.
 */
@NullMarked
package io.quorate.deploy.installation;

import org.jspecify.annotations.NullMarked;
