package io.quorate.agent.config;

import io.quorate.agent.os.BootId;
import io.quorate.agent.os.LastServer;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Implements {@link Machine} for the machine on which the agent runs. This class is stateless. */
final class ThisMachine implements Machine {
    /** The first unprivileged port. This user may not be allowed to listen on lower ports. */
    private static final int FIRST_UNPRIVILEGED_PORT = 1024;

    private static final Path SELF = Path.of("/proc/self");

    @Override
    public int processUid() {
        try {
            return ownerOf(SELF);
        } catch (IOException e) {
            throw new UncheckedIOException("could not determine the user of this process from " + SELF, e);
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
            return Optional.of(FailureText.unresolved(address.host()));
        }
        try {
            listen(socketAddress);
            return Optional.empty();
        } catch (BindException e) {
            return Optional.of(explain(e, socketAddress, address.host()));
        } catch (IOException e) {
            return Optional.of("bind failed: " + FailureText.of(e));
        }
    }

    private static void listen(InetSocketAddress address) throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(address);
        }
    }

    /**
     * Determines why binding failed. The exception's message is localized, so this method binds to a free port on the
     * same address: if that fails too, the address is wrong.
     */
    private static String explain(BindException reason, InetSocketAddress address, String host) {
        try {
            listen(new InetSocketAddress(address.getAddress(), 0));
        } catch (BindException wrongAddress) {
            return host + " is not an address of this machine";
        } catch (IOException e) {
            return "bind failed: " + FailureText.of(e);
        }
        return address.getPort() < FIRST_UNPRIVILEGED_PORT
                ? "bind failed: " + reason.getMessage()
                : "port " + address.getPort() + " is in use by another process (run 'ss -ltnp' to see which)";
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
            // Other checks report what is wrong with the directory or the user.
            return false;
        }
    }
}
