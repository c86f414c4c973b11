package io.quorate.agent;

import io.quorate.agent.cli.AgentCli;
import io.quorate.agent.cli.AgentLauncher;
import io.quorate.agent.cli.DataDirectoryWork;
import io.quorate.agent.node.LocalDataDirectories;
import io.quorate.agent.service.ServiceNotices;
import io.quorate.agent.service.ShippedLibraries;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.Security;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;

/** The program {@code quorate-agent}: hands the command line what the commands need, and ends with their exit code. */
public final class AgentMain {
    /** Held here, because a logger that nobody holds forgets its level. gRPC greets on stderr otherwise. */
    private static final Logger GRPC = Logger.getLogger("io.grpc");
    /** Tells a name that cannot be resolved at every attempt, with its stack; our own reporter tells it once. */
    private static final Logger CHANNELS = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

    private static final Logger RATIS_GRPC = Logger.getLogger("org.apache.ratis.thirdparty.io.grpc");
    private static final Logger RATIS_CHANNELS =
            Logger.getLogger("org.apache.ratis.thirdparty.io.grpc.internal.ManagedChannelImpl");

    private AgentMain() {}

    public static void main(String[] arguments) {
        GRPC.setLevel(Level.WARNING);
        RATIS_GRPC.setLevel(Level.WARNING);
        CHANNELS.setLevel(Level.SEVERE);
        RATIS_CHANNELS.setLevel(Level.SEVERE);
        // Every node has a key on this curve. Otherwise a key on another one is made for each connection, too.
        System.setProperty("jdk.tls.namedGroups", "secp256r1");
        // Java remembers a name that it could not resolve for 10 s, which is longer than a lease.
        Security.setProperty("networkaddress.cache.negative.ttl", "1");
        useSmallBuffers();
        ShippedLibraries.use(Path.of(System.getProperty(ShippedLibraries.HOME, ".")));
        PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
        int exit = new AgentCli(launcher(), dataDirectoryWork(), System.getenv(), out, err).run(arguments);
        System.exit(exit);
    }

    /** Netty is made for much traffic: it would take megabytes at once for each processor. Ratis has a Netty of its own. */
    private static void useSmallBuffers() {
        for (String netty : List.of("io.netty", "org.apache.ratis.thirdparty.io.netty")) {
            System.getProperties().putIfAbsent(netty + ".allocator.numDirectArenas", "1");
            System.getProperties().putIfAbsent(netty + ".allocator.numHeapArenas", "1");
            // Pieces of 512 KiB.
            System.getProperties().putIfAbsent(netty + ".allocator.maxOrder", "6");
        }
    }

    private static AgentLauncher launcher() {
        return (config, isBootstrap, patience) -> new AgentRun(System.err, ServiceNotices.of(System.getenv()))
                .run(config, isBootstrap, patience)
                .code();
    }

    private static DataDirectoryWork dataDirectoryWork() {
        return new LocalDataDirectories();
    }
}
