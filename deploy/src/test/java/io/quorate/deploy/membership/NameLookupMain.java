package io.quorate.deploy.membership;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Runs one of the Quorate programs. When the program exits, its JVM resolves a host name before and after the name is
 * added to the JVM's hosts file.
 */
final class NameLookupMain {
    static final String HOSTS = "jdk.net.hosts.file";

    private static final String NAME = "node.invalid";
    private static final Duration LATER = Duration.ofSeconds(2);

    private NameLookupMain() {}

    /**
     * Runs the program with {@code --version}.
     *
     * @param arguments the main class of the program
     */
    public static void main(String[] arguments) throws ReflectiveOperationException {
        Runtime.getRuntime().addShutdownHook(new Thread(NameLookupMain::lookUpTwice));
        Class.forName(arguments[0]).getMethod("main", String[].class).invoke(null, (Object) new String[] {"--version"});
    }

    private static void lookUpTwice() {
        try {
            System.out.println("before: " + address());
            Files.writeString(Path.of(requireNonNull(System.getProperty(HOSTS))), "127.0.0.7 " + NAME + "\n");
            Thread.sleep(LATER.toMillis());
            System.out.println("after: " + address());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static String address() {
        try {
            return InetAddress.getAllByName(NAME)[0].getHostAddress();
        } catch (UnknownHostException e) {
            return "not known";
        }
    }
}
