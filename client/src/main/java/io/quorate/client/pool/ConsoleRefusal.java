package io.quorate.client.pool;

import java.io.IOException;

/** PgBouncer is there, and has said no; the message has its words. */
public final class ConsoleRefusal extends IOException {
    private static final long serialVersionUID = 1;

    ConsoleRefusal(String message) {
        super(message);
    }
}
