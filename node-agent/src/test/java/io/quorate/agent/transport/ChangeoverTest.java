package io.quorate.agent.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the migration to TLS while agents stop and start at random moments, including between querying the other agents
 * and acting on their responses.
 */
class ChangeoverTest {
    private static final int STEPS = 150;

    @TempDir
    private Path root;

    static IntStream seeds() {
        return IntStream.range(0, 60);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void agents_that_end_at_any_moment_always_understand_each_other_and_can_go_on(int seed) throws IOException {
        Random random = new Random(seed);
        List<Node> nodes = new ArrayList<>();
        for (int number = 1; number <= 3; number++) {
            nodes.add(new Node(Files.createDirectory(root.resolve("n" + number))));
        }
        for (int step = 0; step < STEPS; step++) {
            Node node = nodes.get(random.nextInt(nodes.size()));
            switch (random.nextInt(8)) {
                case 0 -> node.end();
                case 1, 2 -> node.start();
                case 3 -> node.hasAuthority |= random.nextInt(4) == 0;
                case 4, 5 -> node.ask(nodes);
                default -> node.act();
            }
            assertAllUnderstandEachOther(nodes);
        }
        finish(nodes);
        assertThat(nodes).extracting(Node::stage).containsOnly(Stage.DONE);
        assertThat(nodes).as("nodes that still accept plaintext at the end").noneMatch(Node::takesPlaintext);
    }

    /**
     * Completes the migration from any state as an operator would: gives the secrets to all nodes and performs rolling
     * restarts.
     */
    private static void finish(List<Node> nodes) throws IOException {
        for (Node node : nodes) {
            node.hasAuthority = true;
            node.start();
        }
        for (int restarts = 0; restarts < 2; restarts++) {
            for (Node node : nodes) {
                node.end();
                node.start();
                assertAllUnderstandEachOther(nodes);
                lookAround(nodes);
            }
        }
        lookAround(nodes);
    }

    private static void lookAround(List<Node> nodes) throws IOException {
        for (Node node : nodes) {
            node.ask(nodes);
            node.act();
            assertAllUnderstandEachOther(nodes);
        }
    }

    private static void assertAllUnderstandEachOther(List<Node> nodes) {
        for (Node from : nodes) {
            for (Node to : nodes) {
                boolean isOver = from == to || from.stage() == Stage.SILENT || to.stage() == Stage.SILENT;
                assertThat(isOver || (from.stage().dialsTls() ? to.takesTls() : to.takesPlaintext()))
                        .as("%s can connect to %s", from, to)
                        .isTrue();
            }
        }
    }

    private static final class Node {
        private final Path state;
        private boolean hasAuthority;
        private boolean isUp;
        /** The migration state since the agent started, or empty if it had no CA certificate at that time. */
        private Optional<Changeover> changeover = Optional.empty();

        private List<Stage> heard = List.of();

        private Node(Path state) {
            this.state = state;
        }

        private void end() {
            isUp = false;
            heard = List.of();
        }

        private void start() throws IOException {
            if (!isUp) {
                changeover = hasAuthority ? Optional.of(Changeover.resume(state, false)) : Optional.empty();
                isUp = true;
            }
        }

        private void ask(List<Node> nodes) {
            if (isUp) {
                heard = nodes.stream()
                        .filter(node -> node != this)
                        .map(Node::stage)
                        .toList();
            }
        }

        private void act() throws IOException {
            if (isUp && changeover.isPresent() && !heard.isEmpty()) {
                changeover.get().goOn(heard);
            }
        }

        private Stage stage() {
            return isUp ? changeover.map(Changeover::stage).orElse(Stage.PLAINTEXT) : Stage.SILENT;
        }

        private boolean takesTls() {
            return changeover.isPresent();
        }

        private boolean takesPlaintext() {
            return changeover.isEmpty() || changeover.get().takesPlaintext();
        }

        @Override
        public String toString() {
            return state.getFileName() + " " + stage();
        }
    }
}
