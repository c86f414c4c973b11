package io.quorate.agent.feature.adoption.importer;

/**
 * One setting of Patroni or repmgr.
 *
 * @param source the file or the environment from which it comes
 * @param line the line number, or 0 if there is none
 * @param name the name that the other program uses, including its sections
 * @param text the value; it may be a password, so only code that knows otherwise may print it
 * @param isBare whether the key has no value
 */
record Entry(String source, int line, String name, String text, boolean isBare) {
    Entry(String source, int line, String name, String text) {
        this(source, line, name, text, false);
    }

    /** Returns the message prefixed with the location and name of this setting. */
    String message(String sentence) {
        return source + (line == 0 ? "" : ":" + line) + ": " + name + ": " + sentence;
    }
}
