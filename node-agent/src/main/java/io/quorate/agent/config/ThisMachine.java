package io.quorate.agent.config;

import io.quorate.agent.os.BootId;
import io.quorate.agent.os.LastServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The machine that the agent runs on. Stateless. */
final class ThisMachine implements Machine {
    /** Of the ports; those below may be forbidden to this user. */
    private static final int FIRST_FOR_EVERYBODY = 1024;

    private static final Path SELF = Path.of("/proc/self");

    @Override
    public int processUid() {
        try {
            return ownerOf(SELF);
        } catch (IOException e) {
            throw new UncheckedIOException("asking " + SELF + " for the user of this process", e);
        }
    }

    @Override
    public int ownerOf(Path path) throws IOException {
        return ((Number) Files.getAttribute(path, "unix:uid")).intValue();
    }

    @Override
    public boolean isWritable(Path directory) {
        return Files.isWritable(directory) && Files.isExecutable(directory);
    }

    @Override
    public Optional<String> whyNotListenable(Address address) {
        InetSocketAddress socketAddress = address.toSocketAddress();
        if (socketAddress.isUnresolved()) {
            return Optional.of("the host " + address.host() + " is not known");
        }
        try {
            listen(socketAddress);
            return Optional.empty();
        } catch (BindException e) {
            return Optional.of(explain(e, socketAddress, address.host()));
        } catch (IOException e) {
            return Optional.of("listening there failed: " + e.getMessage());
        }
    }

    private static void listen(InetSocketAddress address) throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(address);
        }
    }

    /** The reason is told in the system's language, so another port is tried: with that only the address can be wrong. */
    private static String explain(BindException reason, InetSocketAddress address, String host) {
        try {
            listen(new InetSocketAddress(address.getAddress(), 0));
        } catch (BindException wrongAddress) {
            return "this machine has no address " + host;
        } catch (IOException e) {
            return "listening there failed: " + e.getMessage();
        }
        return address.getPort() < FIRST_FOR_EVERYBODY
                ? "listening there failed: " + reason.getMessage()
                : "port " + address.getPort() + " is in use by another process (ss -ltnp shows which)";
    }

    @Override
    public boolean isAlive(long pid) {
        return ProcessHandle.of(pid).isPresent();
    }

    @Override
    public boolean isLastServerRunning(Path leaseDirectory) {
        try {
            return LastServer.in(leaseDirectory, BootId.read()).isRunning();
        } catch (UncheckedIOException notReadable) {
            // Other checks say what is wrong with the directory, or with the user.
            return false;
        }
    }
}
