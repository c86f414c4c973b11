package io.quorate.client.pool;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** What a {@link ResumeGuard} runs when the follower has failed. Its arguments are PgBouncer's socket and the command that ends the pause. */
public final class ResumeMain {
    private ResumeMain() {}

    /** Ends with 1 when PgBouncer may still be paused. */
    public static void main(String[] args) {
        PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
        try {
            if (PgBouncer.resume(Path.of(args[0]), args[1])) {
                err.println("clusterctl follow has ended or hangs: its guard has resumed PgBouncer");
            }
        } catch (IOException e) {
            err.println("clusterctl follow has ended or hangs, and its guard could not resume PgBouncer: "
                    + e.getMessage());
            System.exit(1);
        }
    }
}
