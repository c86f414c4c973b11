package io.quorate.agent.network.transport;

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
class TlsMigrationTest {
    private static final int STEPS = 150;

    @TempDir
    private Path root;

    static IntStream seeds() {
        return IntStream.range(0, 60);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void agents_can_always_communicate_and_finish_the_migration_despite_restarts(int seed) throws IOException {
        Random random = new Random(seed);
        List<Node> nodes = new ArrayList<>();
        for (int number = 1; number <= 3; number++) {
            nodes.add(new Node(Files.createDirectory(root.resolve("n" + number))));
        }
        for (int step = 0; step < STEPS; step++) {
            Node node = nodes.get(random.nextInt(nodes.size()));
            switch (random.nextInt(8)) {
                case 0 -> node.stop();
                case 1, 2 -> node.start();
                case 3 -> node.hasAuthority |= random.nextInt(4) == 0;
                case 4, 5 -> node.queryPeers(nodes);
                default -> node.act();
            }
            assertAllCanCommunicate(nodes);
        }
        finish(nodes);
        assertThat(nodes).extracting(Node::stage).containsOnly(TlsMigrationStage.DONE);
        assertThat(nodes).as("nodes that still accept plaintext at the end").noneMatch(Node::acceptsPlaintext);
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
                node.stop();
                node.start();
                assertAllCanCommunicate(nodes);
                pollAll(nodes);
            }
        }
        pollAll(nodes);
    }

    private static void pollAll(List<Node> nodes) throws IOException {
        for (Node node : nodes) {
            node.queryPeers(nodes);
            node.act();
            assertAllCanCommunicate(nodes);
        }
    }

    private static void assertAllCanCommunicate(List<Node> nodes) {
        for (Node from : nodes) {
            for (Node to : nodes) {
                boolean isSkipped = from == to
                        || from.stage() == TlsMigrationStage.SILENT
                        || to.stage() == TlsMigrationStage.SILENT;
                assertThat(isSkipped || (from.stage().dialsTls() ? to.acceptsTls() : to.acceptsPlaintext()))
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
        private Optional<TlsMigration> changeover = Optional.empty();

        private List<TlsMigrationStage> peerStages = List.of();

        private Node(Path state) {
            this.state = state;
        }

        private void stop() {
            isUp = false;
            peerStages = List.of();
        }

        private void start() throws IOException {
            if (!isUp) {
                changeover = hasAuthority ? Optional.of(TlsMigration.resume(state, false)) : Optional.empty();
                isUp = true;
            }
        }

        private void queryPeers(List<Node> nodes) {
            if (isUp) {
                peerStages = nodes.stream()
                        .filter(node -> node != this)
                        .map(Node::stage)
                        .toList();
            }
        }

        private void act() throws IOException {
            if (isUp && changeover.isPresent() && !peerStages.isEmpty()) {
                changeover.get().advance(peerStages);
            }
        }

        private TlsMigrationStage stage() {
            return isUp
                    ? changeover.map(TlsMigration::stage).orElse(TlsMigrationStage.PLAINTEXT)
                    : TlsMigrationStage.SILENT;
        }

        private boolean acceptsTls() {
            return changeover.isPresent();
        }

        private boolean acceptsPlaintext() {
            return changeover.isEmpty() || changeover.get().acceptsPlaintext();
        }

        @Override
        public String toString() {
            return state.getFileName() + " " + stage();
        }
    }
}
