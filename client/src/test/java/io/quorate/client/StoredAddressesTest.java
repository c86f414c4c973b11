package io.quorate.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.common.LocalApi;
import io.quorate.proto.v1.ClusterStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoredAddressesTest {
    /** The label is too long for DNS, so the lookup fails without a query. */
    private static final String HOST = "n".repeat(64);

    @TempDir
    private Path state;

    @Test
    void a_command_on_a_node_uses_the_stored_address_of_a_name_that_does_not_resolve() throws IOException {
        try (FakeAgent agent = new FakeAgent()) {
            agent.service().status(FakeClusterService.with(Statuses.healthy().build()));
            Endpoint named = new Endpoint(HOST, agent.endpoint().port());
            assertThat(status(named).obstacle().orElseThrow()).contains("could not resolve host name \"" + HOST + "\"");

            Files.writeString(
                    state.resolve(LocalApi.ADDRESSES_FILE),
                    HOST + " " + agent.endpoint().host() + "\n");

            assertThat(status(named).obstacle()).isEmpty();
        }
    }

    @Test
    void a_damaged_line_is_skipped() throws IOException {
        try (FakeAgent agent = new FakeAgent()) {
            agent.service().status(FakeClusterService.with(Statuses.healthy().build()));
            Files.writeString(
                    state.resolve(LocalApi.ADDRESSES_FILE),
                    HOST + " 127.\0\0\n" + HOST + " " + agent.endpoint().host() + "\n");

            assertThat(status(new Endpoint(HOST, agent.endpoint().port())).obstacle())
                    .isEmpty();
        }
    }

    /** No agent listens on the socket, so the client falls back to a direct connection. */
    private Outcome<ClusterStatus> status(Endpoint endpoint) throws IOException {
        Path socket = Files.createDirectories(state.resolve("tls")).resolve(LocalApi.SOCKET_FILE);
        Optional<LocalSocket> local = Optional.of(new LocalSocket(socket, Files.getOwner(state)));
        try (ClusterClient client = new ClusterClient(List.of(endpoint), Patience.SILENT, Optional::empty, local)) {
            return client.status(Duration.ofSeconds(30));
        }
    }
}
