package io.quorate.agent.feature.backup.model;

/** Decides whether a cluster that is created from restored data continues to write to the stanza of its backup. */
public enum StanzaUse {
    TAKE_OVER,
    /** The cluster neither archives WAL nor takes backups or dumps, and does not start subscriptions. */
    DRILL
}
