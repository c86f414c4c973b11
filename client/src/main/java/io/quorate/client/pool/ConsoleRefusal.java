package io.quorate.client.pool;

import java.io.IOException;

/** Reports that PgBouncer is reachable but rejected a login or a command. The message contains PgBouncer's error. */
public final class ConsoleRefusal extends IOException {
    private static final long serialVersionUID = 1;

    ConsoleRefusal(String message) {
        super(message);
    }
}
