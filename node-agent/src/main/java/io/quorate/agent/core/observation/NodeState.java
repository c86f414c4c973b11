package io.quorate.agent.core.observation;

/** The state of a node, as {@code clusterctl status} shows it. */
public enum NodeState {
    RUNNING,
    STREAMING,
    CATCHING_UP,
    CLONING,
    REWINDING,
    STARTING,
    STOPPED,
    FENCED
}
