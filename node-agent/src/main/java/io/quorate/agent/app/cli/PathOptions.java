package io.quorate.agent.app.cli;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.NodeFile;
import io.quorate.common.host.Instance;
import io.quorate.consensus.model.Member;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The options for the directories and the listen address of a new node. They are shared by the commands that write an
 * agent configuration file.
 */
final class PathOptions {
    private static final String DIRECTORY = "/var/lib/quorate";
    /**
     * The runtime directory, which is in memory. The system packages create it, as is usual for a service's directory
     * under /run.
     */
    private static final Path RUN = Path.of("/run/quorate");

    private @Nullable String host;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--secrets",
            paramLabel = "DIR",
            description = "Directory for passwords and keys. Default: secrets, next to the agent configuration file.")
    private @Nullable Path secrets;

    @Option(
            names = "--directory",
            paramLabel = "DIR",
            description =
                    "Base directory for the agent's state and Raft log, and for the PostgreSQL data directory unless --data is given. Default: "
                            + DIRECTORY + ", or its subdirectory instances/NAME with --instance.")
    private @Nullable Path directory;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "PostgreSQL data directory. Default: the subdirectory data of --directory.")
    private @Nullable Path data;

    @Option(
            names = "--wal-directory",
            paramLabel = "DIR",
            description =
                    "Existing directory for the WAL, usually on its own volume. Default: none; a joining node uses the cluster's.")
    private @Nullable Path wal;

    @Option(
            names = "--listen",
            paramLabel = "HOST",
            description =
                    "Host address to listen on. Default: the host at which the other nodes reach this node, or 0.0.0.0 (:: on an IPv6-only host) if that name resolves to a loopback address on this machine.")
    void listen(String text) {
        try {
            host = Address.of(text, NamedHost.API_PORT).host();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"" + text
                            + "\" for --listen: expected a host name or IP address without a port, such as 0.0.0.0 or ::",
                    e);
        }
    }

    boolean isEmpty() {
        return secrets == null && directory == null && data == null && wal == null && host == null;
    }

    /**
     * Returns the paths and the listen host for a new node.
     *
     * @param file the agent configuration file
     * @param self this node, with the addresses at which the other nodes reach it
     */
    NodeFile.Locations at(Path file, Member self) {
        return at(file, self, RUN);
    }

    /**
     * Returns the paths and the listen host for a new node, using the given runtime directory.
     *
     * @param run the directory for files that need not survive a reboot; used only if it exists and is writable
     */
    NodeFile.Locations at(Path file, Member self, Path run) {
        Path standard = Instance.ofConfigFile(file).map(Instance::directory).orElse(Path.of(DIRECTORY));
        Path base = (directory == null ? standard : directory).toAbsolutePath();
        Path beside = Objects.requireNonNull(file.toAbsolutePath().getParent(), "the file has no parent directory");
        return new NodeFile.Locations(
                base.resolve("state"),
                base.resolve("raft"),
                (secrets == null ? beside.resolve("secrets") : secrets).toAbsolutePath(),
                Files.isWritable(run) ? Optional.of(run.resolve(leaseName(base))) : Optional.empty(),
                (data == null ? base.resolve("data") : data).toAbsolutePath(),
                host == null ? ownHost(Address.parse(self.apiAddress())) : Optional.of(host),
                Optional.ofNullable(wal).map(path -> path.toAbsolutePath().normalize()));
    }

    /**
     * Returns the setting with which a new node offers the distribution's socket directory and localhost. A node with a
     * loopback address and a custom directory is one of several on this machine, and leaves them alone.
     */
    Map<String, String> localClients(Member self) {
        boolean isOneOfSeveral =
                directory != null && Address.parse(self.apiAddress()).isLoopback();
        return isOneOfSeveral ? Map.of() : Map.of("postgres.local_clients", "true");
    }

    /**
     * Returns the name of the lease directory in the runtime directory. A node with a custom base directory may be one
     * of several on this machine, and nodes must not share a lease directory, so the name is derived from that path.
     */
    private static String leaseName(Path base) {
        Path normal = base.normalize();
        return normal.equals(Path.of(DIRECTORY))
                ? "lease"
                : "lease-" + UUID.nameUUIDFromBytes(normal.toString().getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns the wildcard address if this node's host name resolves to a loopback address here. Many systems resolve
     * their own name that way, such as Debian through {@code /etc/hosts}, and other nodes could not reach that address.
     */
    private Optional<String> ownHost(Address known) {
        InetSocketAddress here = known.toSocketAddress();
        boolean isHidden =
                !known.isLoopback() && !here.isUnresolved() && here.getAddress().isLoopbackAddress();
        return isHidden ? Optional.of(wildcardFor(localAddresses())) : Optional.empty();
    }

    /** Returns the wildcard for a host with these addresses. For PostgreSQL, 0.0.0.0 does not include IPv6. */
    static String wildcardFor(List<InetAddress> addresses) {
        List<InetAddress> routable = addresses.stream()
                .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
                .toList();
        return !routable.isEmpty() && routable.stream().allMatch(Inet6Address.class::isInstance) ? "::" : "0.0.0.0";
    }

    private List<InetAddress> localAddresses() {
        try {
            return NetworkInterface.networkInterfaces()
                    .flatMap(NetworkInterface::inetAddresses)
                    .toList();
        } catch (SocketException e) {
            throw new ParameterException(
                    spec.commandLine(),
                    "could not list the addresses of this host (" + e.getMessage() + "): specify --listen",
                    e);
        }
    }
}
