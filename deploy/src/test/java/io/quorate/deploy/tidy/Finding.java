package io.quorate.deploy.tidy;

/**
 * One violation found by a check.
 *
 * @param line the line number, starting at 1
 * @param message what was found and what is expected instead
 */
record Finding(String path, int line, String message) {
    @Override
    public String toString() {
        return path + ":" + line + ": " + message;
    }
}
