package io.quorate.agent.simulation;

import io.quorate.agent.observation.NodeStatus;

/** Checks that no node is marked as damaged or refuses a rewind unless WAL was lost. */
record NoFalseAlarm(World world) implements Invariant {
    @Override
    public void check() {
        for (Host host : world.hosts()) {
            if (host.postgres().disk.isMarkedDamaged) {
                throw new Violation(host.id() + " is marked as damaged, but has lost no WAL: " + host);
            }
        }
    }

    @Override
    public void published(NodeStatus status) {
        if (status.isRewindRefused()) {
            throw new Violation(status.node() + " refuses a rewind, but no WAL was lost: " + status.notElectable());
        }
    }
}
