package io.quorate.agent.api.http;

/**
 * An HTTP response.
 *
 * @param code the HTTP status code
 * @param type the media type of the body
 * @param text the body; empty if only the status code was requested
 */
record HttpAnswer(int code, String type, String text) {
    static final String JSON = "application/json";
    private static final String PLAIN = "text/plain; charset=utf-8";

    static final int OK = 200;
    static final int MALFORMED = 400;
    static final int UNKNOWN_PATH = 404;
    static final int METHOD_NOT_ALLOWED = 405;
    static final int INTERNAL_ERROR = 500;
    static final int UNAVAILABLE = 503;

    /** Returns a plain-text response that consists of one message. */
    static HttpAnswer plainText(int code, String text) {
        return new HttpAnswer(code, PLAIN, text + "\n");
    }

    HttpAnswer withoutText() {
        return new HttpAnswer(code, type, "");
    }
}
