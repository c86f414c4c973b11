package io.quorate.agent.app.node;

import io.quorate.agent.api.http.HttpServer;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig.HttpTls;
import io.quorate.agent.network.rpc.ListenException;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.pki.HttpsCertificate;
import io.quorate.agent.pki.IdentityException;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one port for load balancers and monitoring open, and its certificate current. A busy port or an unusable
 * certificate is reported and retried, because neither must keep the agent from running the database. An HTTPS port
 * stays closed until it has a certificate, and keeps that certificate if its replacement is unusable.
 */
final class ClientPort implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ClientPort.class);

    private final String setting;
    private final Address address;
    private final Optional<HttpTls> tls;
    private final Starter starter;
    private final TaskRunner task = TaskRunner.of(Task.CLIENT_PORT, this::refresh);
    private volatile Optional<HttpsCertificate> certificate = Optional.empty();
    private volatile Optional<HttpServer> server = Optional.empty();
    private volatile List<Remark> remarks = List.of();
    private boolean isClosed;

    /** Starts the server of a port. */
    @FunctionalInterface
    interface Starter {
        HttpServer start(InetSocketAddress address, String setting, Optional<Supplier<SSLContext>> tls)
                throws ListenException;
    }

    ClientPort(String setting, Address address, Optional<HttpTls> tls, Starter starter) {
        this.setting = setting;
        this.address = address;
        this.tls = tls;
        this.starter = starter;
    }

    /** Makes the first attempt on the calling thread, so that the port is normally open when the agent is ready. */
    void open(Duration interval) {
        task.runOnce();
        if (server.isEmpty() || tls.isPresent()) {
            task.start(interval);
            task.runAfter(interval);
        }
    }

    private void refresh() {
        List<Remark> found = new ArrayList<>();
        tls.flatMap(this::loadCertificate)
                .map(ProblemCode.HTTP_CERTIFICATE_INVALID::remark)
                .ifPresent(found::add);
        if (tls.isEmpty() || certificate.isPresent()) {
            listen().ifPresent(found::add);
        }
        found.stream()
                .filter(remark -> !remarks.contains(remark))
                .forEach(remark -> LOG.atWarn().log(remark.text()));
        remarks = List.copyOf(found);
    }

    /** Loads the certificate if its files have changed, and returns what is wrong with it. */
    private Optional<String> loadCertificate(HttpTls files) {
        try {
            HttpsCertificate loaded = certificate.isPresent()
                    ? certificate.get().reread()
                    : HttpsCertificate.read(files.certificate(), files.key());
            if (!certificate.equals(Optional.of(loaded))) {
                LOG.atInfo().addKeyValue("file", files.certificate()).log("loaded the HTTPS certificate");
                certificate = Optional.of(loaded);
            }
            return loaded.whyNotValidAt(Instant.now()).map(reason -> "clients reject the HTTPS port: " + reason);
        } catch (IdentityException e) {
            return Optional.of((certificate.isPresent()
                            ? "the HTTPS port keeps its previous certificate: "
                            : "the HTTPS port stays closed: ")
                    + e.getMessage());
        }
    }

    private synchronized Optional<Remark> listen() {
        if (isClosed || server.isPresent()) {
            return Optional.empty();
        }
        try {
            Supplier<SSLContext> context = () -> certificate.orElseThrow().context();
            server = Optional.of(starter.start(address.toSocketAddress(), setting, tls.map(files -> context)));
            if (!remarks.isEmpty()) {
                LOG.atInfo().log("listening on {} (setting {})", address, setting);
            }
            return Optional.empty();
        } catch (ListenException e) {
            // A loopback port is the default, so a second cluster on the same host must not count as unhealthy.
            ProblemCode code =
                    address.isLoopback() ? ProblemCode.LOOPBACK_PORT_UNAVAILABLE : ProblemCode.HTTP_PORT_UNAVAILABLE;
            return Optional.of(code.remark(e.getMessage() + ". The agent runs without this port and keeps trying"));
        }
    }

    boolean isOpen() {
        return server.isPresent();
    }

    List<Remark> remarks() {
        return remarks;
    }

    /** See {@link HttpServer#changed}. */
    void changed() {
        server.ifPresent(HttpServer::changed);
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        task.stopAfterCurrentRun();
        server.ifPresent(HttpServer::close);
        server = Optional.empty();
    }
}
