package io.quorate.agent.observation;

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
