package io.quorate.deploy.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The directory of one agent, node {@code n1} of three, set up without any script.
 *
 * @param directory a directory owned by the user that runs the servers
 * @param portBase the port base, as in {@code up --port-base}
 */
public record AgentHome(Path directory, int portBase) {
    public Path file() {
        return directory.resolve("quorate-agent.yaml");
    }

    public Path state() {
        return directory.resolve("state");
    }

    public Path data() {
        return directory.resolve("data");
    }

    public int apiPort(int node) {
        return portBase + 100 + node;
    }

    /** Returns a valid agent configuration file for three nodes on the loopback interface. */
    public String yaml() {
        StringBuilder text = new StringBuilder("cluster: local\nnode: n1\nstate_directory: " + state()
                + "\nsecrets_directory: " + secrets() + "\npeers:\n");
        for (int node = 1; node <= 3; node++) {
            text.append(String.format(
                    "  - {name: n%d, raft: \"127.0.0.1:%d\", api: \"127.0.0.1:%d\", postgres: \"127.0.0.1:%d\"}%n",
                    node, portBase + 200 + node, apiPort(node), portBase + node));
        }
        return text + "postgres:\n  data: " + data() + "\n";
    }

    public void write(String yaml) throws IOException {
        Files.writeString(file(), yaml);
    }

    Path secrets() {
        return directory.resolve("secrets");
    }
}
