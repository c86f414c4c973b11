package io.quorate.agent.postgres.format;

/** Identifies the directory that holds the files of one database in one tablespace, by their OIDs. */
public record DatabaseDirectory(long tablespace, long database) {}
