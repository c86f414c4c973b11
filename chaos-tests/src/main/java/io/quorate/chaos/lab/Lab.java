package io.quorate.chaos.lab;

import com.github.dockerjava.api.DockerClient;
import io.quorate.client.Access;
import io.quorate.client.ClusterClient;
import io.quorate.client.Endpoint;
import io.quorate.client.Outcome;
import io.quorate.proto.v1.ClusterStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.Stream;
import org.testcontainers.DockerClientFactory;

/**
 * A test cluster on dedicated hosts, together with its client machines. {@link #start} returns when the cluster is
 * serving, and {@link #close} removes everything except the logs. Not thread-safe, except for {@link #status}, which
 * any thread may call.
 */
public final class Lab implements AutoCloseable {
    public static final int POSTGRES_PORT = 5432;
    public static final int RAFT_PORT = 7400;
    public static final int API_PORT = 7401;

    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);
    /**
     * The size of a data disk, which occupies only the space that is written. PostgreSQL is configured to keep up to
     * 1.5 GB of WAL, and a clone retains as much again.
     */
    private static final int DATA_MEGABYTES = 4096;

    private static final int RAFT_MEGABYTES = 256;
    private static final int FIRST_CLIENT = 101;
    private static final int FIRST_HOST = 11;
    private static final int FIRST_COPY = 51;

    private final Shape shape;
    private final Label label = Label.ofThisProcess();
    private final LabDirectory directory;
    private final LabNetwork network;
    private final ProcessorShare share;
    private final Future<String> image;
    private final List<LabContainer> boxes = new ArrayList<>();
    private final List<Host> hosts = new CopyOnWriteArrayList<>();

    /** The directory of each node's current host. */
    private final Map<String, Path> homes = new ConcurrentHashMap<>();

    private final List<ClientMachine> clients = new ArrayList<>();
    /** The resources to close, in creation order. */
    private final List<AutoCloseable> owned = new ArrayList<>();

    private Lab(Shape shape, DockerClient docker, Path parent) {
        this.shape = shape;
        this.directory = LabDirectory.create(parent, label);
        this.image = LabImage.build();
        this.network = LabNetwork.create(docker, label);
        owned.add(network);
        String group = String.valueOf(directory.path().getFileName());
        this.share = ProcessorShare.create(docker, group, shape.hosts() + shape.clients());
        owned.add(share);
    }

    /**
     * Creates and starts a lab.
     *
     * @param parent the directory in which the lab's directory is created
     * @throws InfrastructureException if there is no container engine, or the machine does not meet the requirements
     */
    public static Lab start(Shape shape, Path parent) {
        requireRoot();
        DockerClient docker = engine();
        new Leftovers(docker).removeOrphans();
        Lab lab = new Lab(shape, docker, parent);
        try {
            lab.start();
            return lab;
        } catch (RuntimeException | Error e) {
            lab.close();
            throw e;
        }
    }

    private static void requireRoot() {
        if (!Command.run("id", "-u").strip().equals("0")) {
            throw new InfrastructureException(
                    "the tests must run as root, because each host's disks are separate file systems that only root can mount");
        }
    }

    private static DockerClient engine() {
        try {
            return DockerClientFactory.instance().client();
        } catch (IllegalStateException e) {
            throw new InfrastructureException(
                    "could not reach a container engine: run deploy/local/verify to install one", e);
        }
    }

    private void start() {
        for (String name : shape.hostNames()) {
            hosts.add(makeHost(name));
        }
        for (String name : shape.clientNames()) {
            clients.add(makeClient(name, network.address(FIRST_CLIENT + clients.size())));
        }
        boxes.parallelStream().forEach(LabContainer::create);
        hosts.get(0)
                .execAsAccount("/opt/quorate/bin/quorate-agent", "secrets", "--directory", Host.HOME + "secrets")
                .text();
        hosts.forEach(Host::releaseAgent);
    }

    private Host makeHost(String name) {
        homes.put(name, directory.of(name));
        AgentFile file = new AgentFile(shape, name, this::nameForOthers);
        directory.write(name + "/quorate-agent.yaml", file.text());
        directory.write(name + "/" + AgentFile.PARAMETERS, file.parameters());
        // Keep the agent from starting until the passwords exist.
        directory.write(name + "/agent.hold", "");
        return makeHost(name, name, hostAddress(name));
    }

    private Host makeHost(String name, String files, String address) {
        Path home = directory.of(files);
        Optional<Disk> dataDisk =
                shape.hasData(name) ? Optional.of(disk(files + "-pg", DATA_MEGABYTES)) : Optional.empty();
        Disk raftDisk = disk(files + "-raft", RAFT_MEGABYTES);
        LabContainer box = new LabContainer(name, address, network, share, label, image, hostCommand(name))
                .with(home, Host.HOME + name)
                .with(directory.of("secrets"), Host.HOME + "secrets")
                .with(raftDisk.mountPoint(), Host.RAFT_DISK)
                .withReadOnly(supervisor(), "/lab-bin/supervise")
                .withMemory("/run/quorate")
                .withEnvironment(shape.settings());
        dataDisk.ifPresent(disk -> box.with(disk.mountPoint(), Host.DATA_DISK));
        add(box);
        return new Host(box, dataDisk, raftDisk);
    }

    /**
     * Copies a running data host to another address, as a snapshot of a virtual machine would. The copy takes the host's
     * place in this lab, with its agent held. The original keeps running. A host can be copied only once.
     */
    public Host replaceWithCopy(Host original) {
        String name = original.name();
        String files = name + "-copy";
        int index = hosts.indexOf(original);
        Host copy = makeHost(name, files, network.address(FIRST_COPY + index));
        original.pause();
        try {
            Command.run("cp", "-a", home(original) + "/.", directory.of(files).toString());
            copy.dataDisk().becomeSnapshotOf(original.dataDisk());
            copy.raftDisk().becomeSnapshotOf(original.raftDisk());
        } finally {
            original.unpause();
        }
        directory.write(files + "/agent.hold", "");
        clients.forEach(client -> client.pointAt(copy));
        boxes.getLast().create();
        // The lab has written this file as root, whereas 'quorate-agent init' writes it as the agent's user.
        copy.exec("chown", Host.ACCOUNT, copy.configurationFile()).text();
        homes.put(name, directory.of(files));
        hosts.set(index, copy);
        return copy;
    }

    private Path home(Host host) {
        return Objects.requireNonNull(homes.get(host.name()));
    }

    private String nameForOthers(String host) {
        return shape.usesNames() ? host : hostAddress(host);
    }

    private String hostAddress(String name) {
        return network.address(FIRST_HOST + shape.hostNames().indexOf(name));
    }

    private Disk disk(String name, long megabytes) {
        Disk disk = Disk.create(
                directory.path().resolve(name + ".img"), directory.path().resolve(name), megabytes);
        owned.add(disk);
        return disk;
    }

    private ClientMachine makeClient(String name, String address) {
        List<String> dataHosts =
                shape.hostNames().stream().filter(shape::hasData).toList();
        LabContainer box =
                new LabContainer(name, address, network, share, label, image, ClientMachine.command(dataHosts));
        add(box);
        return new ClientMachine(box, dataHosts);
    }

    private void add(LabContainer box) {
        owned.add(box);
        boxes.add(box);
    }

    /**
     * Returns the first command of a host. The supervisor script of local clusters takes the place of systemd, and
     * everything that it starts runs under PostgreSQL's account.
     */
    private static List<String> hostCommand(String name) {
        String owner = Host.ACCOUNT + ":" + Host.ACCOUNT;
        String home = Host.HOME + name;
        String prepare = "for d in " + home + " " + Host.HOME + "secrets " + Host.DATA_DISK + " " + Host.RAFT_DISK
                + " /run/quorate; do [ ! -d $d ] || chown " + owner + " $d; done; ln -sfn /opt/quorate " + Host.HOME
                + "dist; [ -e " + home + "/state ] || touch " + Host.HOME + "founding; exec setpriv --reuid="
                + Host.ACCOUNT + " --regid=" + Host.ACCOUNT + " --init-groups bash /lab-bin/supervise " + home;
        return List.of("sh", "-c", prepare);
    }

    private static Path supervisor() {
        Path script = Path.of("../deploy/local/supervise").toAbsolutePath().normalize();
        if (!Files.isReadable(script)) {
            throw new InfrastructureException(script + " is missing: run the tests in the module's directory");
        }
        return script;
    }

    public Shape shape() {
        return shape;
    }

    public List<Host> hosts() {
        return List.copyOf(hosts);
    }

    /** Applies the query to all hosts in parallel, and returns the results in host order. */
    public <R> List<R> queryHosts(Function<Host, R> query) {
        return hosts.parallelStream().map(query).toList();
    }

    public Host host(String name) {
        return hosts.stream()
                .filter(host -> host.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "unknown host " + name + ": expected one of " + shape.hostNames()));
    }

    public List<ClientMachine> clients() {
        return List.copyOf(clients);
    }

    /** Heals every fault on every host, regardless of what injected it. */
    public void healAll() {
        hosts.forEach(Host::healAll);
    }

    /** Returns how often the agents have decided to make a clone since the lab was started, according to their logs. */
    public long clones() {
        long count = 0;
        for (Host host : hosts) {
            Path log = home(host).resolve("log/agent.log");
            try (Stream<String> lines = Files.lines(log, StandardCharsets.ISO_8859_1)) {
                count += lines.filter(line -> line.contains("action=\"CLONE\"")).count();
            } catch (IOException e) {
                throw new InfrastructureException("could not read file " + log, e);
            }
        }
        return count;
    }

    /** Returns the password of the role {@code app}. */
    public String applicationPassword() {
        return hosts.get(0)
                .exec("cat", Host.HOME + "secrets/application.password")
                .text();
    }

    /** Returns the cluster status, or empty if no agent responds. */
    public Optional<ClusterStatus> status() {
        if (clientCertificateFile().isEmpty()) {
            return Optional.empty();
        }
        try (ClusterClient client = client(endpoints())) {
            Outcome<ClusterStatus> outcome = client.status(STATUS_TIMEOUT);
            return outcome instanceof Outcome.Done<ClusterStatus> done ? Optional.of(done.value()) : Optional.empty();
        }
    }

    /** Returns a client with operator permissions, like the one on a node. The caller must close it. */
    public ClusterClient client(List<Endpoint> agents) {
        return new ClusterClient(agents, access());
    }

    private Access access() {
        try {
            return Access.read(clientCertificateFile()
                    .orElseThrow(() -> new InfrastructureException("no agent has run in this lab yet")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns an operator's client certificate file. Each agent creates one for its own machine. */
    private Optional<Path> clientCertificateFile() {
        return hosts.stream()
                .map(host -> home(host).resolve("state/tls/operator.pem"))
                .filter(Files::exists)
                .findFirst();
    }

    /** Returns the API endpoints of all agents. */
    public List<Endpoint> endpoints() {
        return endpoints(hosts.stream());
    }

    /** Returns the API endpoints of all agents except that of the given host. */
    public List<Endpoint> endpointsExcept(Host one) {
        return endpoints(hosts.stream().filter(host -> host != one));
    }

    private static List<Endpoint> endpoints(Stream<Host> hosts) {
        return hosts.map(host -> new Endpoint(host.address(), API_PORT)).toList();
    }

    /** Returns the directory with the logs, which remains after the lab is closed. */
    public Path directory() {
        return directory.path();
    }

    @Override
    public void close() {
        List<String> failures = new ArrayList<>();
        for (int i = owned.size() - 1; i >= 0; i--) {
            try {
                owned.get(i).close();
            } catch (Exception e) {
                failures.add(String.valueOf(e.getMessage()));
            }
        }
        removeImages();
        if (!failures.isEmpty()) {
            throw new InfrastructureException("could not remove lab " + label.run() + ": " + failures);
        }
    }

    /** Deletes the disk images, which are useless without their hosts. The logs are kept. */
    private void removeImages() {
        try (Stream<Path> files = Files.list(directory.path())) {
            for (Path image :
                    files.filter(file -> file.toString().endsWith(".img")).toList()) {
                Files.delete(image);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("could not remove the disk images in " + directory.path(), e);
        }
    }
}
