/**
 * The hosts into which faults are injected: containers with their own address and disks, on a private network, running
 * the packaged programs. A container represents a machine. Its first process only keeps the agent running, as systemd
 * would, so that an agent can die while its guards survive. This package knows nothing about workloads or verdicts.
 * Start reading at {@link io.quorate.chaos.lab.Lab}.
 */
@NullMarked
package io.quorate.chaos.lab;

import org.jspecify.annotations.NullMarked;
