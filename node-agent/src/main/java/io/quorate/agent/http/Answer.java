package io.quorate.agent.http;

/**
 * An HTTP response.
 *
 * @param code the HTTP status code
 * @param type the media type of the body
 * @param text the body; empty if only the status code was requested
 */
record Answer(int code, String type, String text) {
    static final String JSON = "application/json";
    private static final String PLAIN = "text/plain; charset=utf-8";

    static final int YES = 200;
    static final int MALFORMED = 400;
    static final int UNKNOWN_PATH = 404;
    static final int READ_ONLY = 405;
    static final int DEFECT = 500;
    static final int NO = 503;

    /** Returns a plain-text response that consists of one message. */
    static Answer sentence(int code, String text) {
        return new Answer(code, PLAIN, text + "\n");
    }

    Answer withoutText() {
        return new Answer(code, type, "");
    }
}
