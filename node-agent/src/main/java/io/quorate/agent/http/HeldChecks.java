package io.quorate.agent.http;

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
 * Agent-checks with the parameter {@code wait}: their answer is kept back until it changes, or that time has passed. HAProxy can only ask
 * again and again; so it learns of a change at once, and still asks seldom. Used on the server's thread only.
 */
final class HeldChecks {
    private static final String WAIT = "wait";
    /** Well within the time that a connection may last. */
    private static final int MOST_SECONDS = 3;
    /** Who asks this soon after a change may have been between two checks then, and know nothing of it. */
    private static final Duration FRESH = Duration.ofMillis(500);

    private final Answers answers;
    private final Set<Held> held = new LinkedHashSet<>();
    private long changedAt = System.nanoTime() - FRESH.toNanos();

    HeldChecks(Answers answers) {
        this.answers = answers;
    }

    /** @param reply gets the word once, now or later; never after the channel has been closed */
    void ask(String target, Channel channel, Consumer<String> reply) {
        String word = answers.word(target);
        // What has failed may be no path at all.
        List<String> wait = word.startsWith("fail")
                ? null
                : new QueryStringDecoder(target).parameters().get(WAIT);
        if (wait != null && !wait.get(0).matches("[1-" + MOST_SECONDS + "]s")) {
            reply.accept("fail #parameter wait is '" + wait.get(0).replaceAll("\\p{Cntrl}", " ")
                    + "': allowed is 1s to " + MOST_SECONDS + "s");
        } else if (wait == null || System.nanoTime() - changedAt < FRESH.toNanos()) {
            reply.accept(word);
        } else {
            hold(new Held(target, word, reply), channel, wait.get(0).charAt(0) - '0');
        }
    }

    private void hold(Held check, Channel channel, int seconds) {
        held.add(check);
        Future<?> timeout = channel.eventLoop()
                .schedule(() -> answer(check, answers.word(check.target())), seconds, TimeUnit.SECONDS);
        channel.closeFuture().addListener(closed -> {
            held.remove(check);
            timeout.cancel(false);
        });
    }

    /** The node has said something that may change an answer. */
    void changed() {
        changedAt = System.nanoTime();
        for (Held check : List.copyOf(held)) {
            String word = answers.word(check.target());
            if (!word.equals(check.word())) {
                answer(check, word);
            }
        }
    }

    private void answer(Held check, String word) {
        if (held.remove(check)) {
            check.reply().accept(word);
        }
    }

    /** @param word what would have been answered when it came */
    private record Held(String target, String word, Consumer<String> reply) {}
}
