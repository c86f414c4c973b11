package io.quorate.agent.feature.backup.model;

/** Decides whether a cluster that is created from restored data continues to write to the stanza of its backup. */
public enum StanzaUse {
    TAKE_OVER,
    /** The cluster neither archives WAL nor takes backups or dumps, and does not start subscriptions. */
    DRILL,
    /**
     * A script has chosen neither. It may be a disaster recovery that was written before there was a choice, so the stanza
     * is taken over with a warning, unless the old cluster shows that it is still running.
     */
    UNSPECIFIED
}
