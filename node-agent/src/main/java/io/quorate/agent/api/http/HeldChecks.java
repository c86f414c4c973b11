package io.quorate.agent.api.http;

import io.netty.channel.Channel;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Implements long polling for agent-checks with the parameter {@code wait}: the response is held back until it changes
 * or the wait time has passed. HAProxy can only poll, and this lets it learn of a change immediately while polling
 * rarely. Confined to the server's thread.
 */
final class HeldChecks {
    private static final String WAIT = "wait";
    /** The maximum wait time, which is well below the maximum age of a connection. */
    private static final int MAX_WAIT_SECONDS = 3;
    /**
     * A request that arrives this soon after a change is answered immediately, because the client may have missed the
     * change between two checks.
     */
    private static final Duration FRESH = Duration.ofMillis(500);

    private final HttpRouter answers;
    private final Set<Held> held = new LinkedHashSet<>();
    private long changedAt = System.nanoTime() - FRESH.toNanos();

    HeldChecks(HttpRouter answers) {
        this.answers = answers;
    }

    /**
     * Processes one agent-check request.
     *
     * @param reply receives the response once, now or later, but never after the channel has been closed
     */
    void handle(String target, Channel channel, Consumer<String> reply) {
        String response = answers.agentCheckResponse(target);
        // If the check returned an error, the target may not be a valid path.
        List<String> wait = response.startsWith("fail")
                ? null
                : new QueryStringDecoder(target).parameters().get(WAIT);
        if (wait != null && !wait.get(0).matches("[1-" + MAX_WAIT_SECONDS + "]s")) {
            reply.accept("fail #invalid value '" + wait.get(0).replaceAll("\\p{Cntrl}", " ")
                    + "' for parameter wait: expected 1s to " + MAX_WAIT_SECONDS + "s");
        } else if (wait == null || System.nanoTime() - changedAt < FRESH.toNanos()) {
            reply.accept(response);
        } else {
            hold(new Held(target, response, reply), channel, wait.get(0).charAt(0) - '0');
        }
    }

    private void hold(Held check, Channel channel, int seconds) {
        held.add(check);
        Future<?> timeout = channel.eventLoop()
                .schedule(() -> respond(check, answers.agentCheckResponse(check.target())), seconds, TimeUnit.SECONDS);
        channel.closeFuture().addListener(closed -> {
            held.remove(check);
            timeout.cancel(false);
        });
    }

    /** Re-evaluates the held checks after a change of the node's status. */
    void changed() {
        changedAt = System.nanoTime();
        for (Held check : List.copyOf(held)) {
            String response = answers.agentCheckResponse(check.target());
            if (!response.equals(check.response())) {
                respond(check, response);
            }
        }
    }

    private void respond(Held check, String response) {
        if (held.remove(check)) {
            check.reply().accept(response);
        }
    }

    /**
     * A request whose response is being held back.
     *
     * @param response the response at the time when the request arrived
     */
    private record Held(String target, String response, Consumer<String> reply) {}
}
