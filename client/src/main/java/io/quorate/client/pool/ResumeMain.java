package io.quorate.client.pool;

import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * The program that a {@link ResumeGuard} runs when the follower has failed. Its arguments are PgBouncer's socket and
 * the command that ends the pause.
 */
public final class ResumeMain {
    private ResumeMain() {}

    /** Resumes PgBouncer, and exits with status 1 if it may still be paused. */
    public static void main(String[] args) {
        PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
        try {
            if (PgBouncer.resume(Path.of(args[0]), args[1])) {
                err.println("clusterctl follow has exited or is hung: its guard resumed PgBouncer");
            }
        } catch (IOException e) {
            err.println("clusterctl follow has exited or is hung, and its guard could not resume PgBouncer: "
                    + FailureText.of(e));
            System.exit(1);
        }
    }
}
