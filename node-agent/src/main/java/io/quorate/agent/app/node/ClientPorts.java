package io.quorate.agent.app.node;

import io.quorate.agent.api.http.HttpRouter;
import io.quorate.agent.api.http.HttpServer;
import io.quorate.agent.api.http.NodeSnapshot;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.os.Task;
import io.quorate.common.ProblemSeverity;
import io.quorate.common.Remark;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Holds the HTTP port and the role port, and reports their state for the node's status. Thread-safe. */
public final class ClientPorts {
    private final AgentConfig config;
    private final Optional<String> url;
    private volatile Optional<ClientPort> http = Optional.empty();
    private volatile Optional<ClientPort> role = Optional.empty();

    public ClientPorts(AgentConfig config) {
        this.config = config;
        this.url = config.httpUrl();
    }

    void openHttp(Address address, HttpRouter router) {
        http = open(new ClientPort(
                "listen.http",
                address,
                config.listen().httpTls(),
                (socket, setting, tls) -> HttpServer.start(socket, setting, router, tls)));
    }

    void openRole(Address address, Supplier<NodeSnapshot> snapshots) {
        role = open(new ClientPort(
                "listen.role",
                address,
                Optional.empty(),
                (socket, setting, tls) -> HttpServer.startForRole(socket, setting, snapshots)));
    }

    private static Optional<ClientPort> open(ClientPort port) {
        port.open(Task.CLIENT_PORT.shortPeriod);
        return Optional.of(port);
    }

    /** Returns the URL of the HTTP port while it is open. Before that, another program may be answering there. */
    Optional<String> httpUrl() {
        return http.filter(ClientPort::isOpen).flatMap(port -> url);
    }

    List<Remark> problems() {
        return remarks()
                .filter(remark -> remark.code().harm() != ProblemSeverity.NOTE)
                .toList();
    }

    List<Remark> notes() {
        return remarks()
                .filter(remark -> remark.code().harm() == ProblemSeverity.NOTE)
                .toList();
    }

    private Stream<Remark> remarks() {
        return all().flatMap(port -> port.remarks().stream());
    }

    void changed() {
        all().forEach(ClientPort::changed);
    }

    void close() {
        all().forEach(ClientPort::close);
    }

    private Stream<ClientPort> all() {
        return Stream.concat(http.stream(), role.stream());
    }
}
