package io.quorate.agent.adoption.importer;

/**
 * One setting of another program.
 *
 * @param source the file, or the variable of the environment
 * @param line 0 where there are no lines
 * @param name as that program writes it, with its sections
 * @param text may be a password: it is told only by who knows that it is none
 * @param isBare a key without a value
 */
record Entry(String source, int line, String name, String text, boolean isBare) {
    Entry(String source, int line, String name, String text) {
        this(source, line, name, text, false);
    }

    /** For a person: where it stands, its name, and this. */
    String told(String sentence) {
        return source + (line == 0 ? "" : ":" + line) + ": " + name + ": " + sentence;
    }
}
