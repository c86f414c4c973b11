package io.quorate.agent;

import io.quorate.agent.api.ApiIdentity;
import io.quorate.agent.api.ClusterViews;
import io.quorate.agent.api.ListenException;
import io.quorate.agent.config.Address;
import io.quorate.agent.http.Answers;
import io.quorate.agent.http.HttpServer;
import io.quorate.agent.page.Page;
import io.quorate.agent.page.Sight;

/** All that is answered at {@code listen.http}: health checks and metrics for programs, the page for people. */
record HttpPort(HttpServer server, Page page) implements AutoCloseable {
    static HttpPort open(Address address, ApiIdentity identity, NodeSnapshots snapshots, ClusterViews views)
            throws ListenException {
        Page page = Page.start(identity, () -> Sight.of(views.now(), views::vantage), System::nanoTime);
        try {
            Answers answers = new Answers(snapshots, page);
            return new HttpPort(HttpServer.start(address.toSocketAddress(), "listen.http", answers), page);
        } catch (ListenException | RuntimeException failed) {
            page.close();
            throw failed;
        }
    }

    @Override
    public void close() {
        server.close();
        page.close();
    }
}
