package io.quorate.agent.app.cli;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.config.StartChecks;
import io.quorate.common.host.InstalledFiles;
import io.quorate.common.host.Instance;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a new node off the ports of the other agents on this host, which may be stopped at the moment. */
final class OtherAgents {

    private static final Logger LOG = LoggerFactory.getLogger(OtherAgents.class);

    private OtherAgents() {}

    /** Returns the port conflicts of a new node that systemd will run or, if there are none, its failed start checks. */
    static List<String> failuresOfNewNode(AgentConfig node, Path file) {
        Path unnamed = InstalledFiles.at(ConfigOption.DEFAULT);
        List<String> failures = new ArrayList<>();
        if (file.equals(unnamed) || Instance.ofConfigFile(file).isPresent()) {
            Stream.concat(Stream.of(unnamed), Instance.onThisHost().stream().map(Instance::configFile))
                    .filter(Files::exists)
                    .forEach(other -> failures.addAll(conflicts(node, other)));
        }
        return failures.isEmpty() ? StartChecks.failuresOfNewNode(node, file) : failures;
    }

    private static List<String> conflicts(AgentConfig node, Path otherFile) {
        try {
            Collection<Address> taken =
                    addresses(ConfigFile.read(otherFile, Map.of()).config()).values();
            return addresses(node).entrySet().stream()
                    .filter(own -> taken.stream().anyMatch(own.getValue()::collidesWith))
                    .map(own -> own.getValue() + " is already configured in " + otherFile
                            + ": choose another port with " + own.getKey())
                    .toList();
        } catch (ConfigException e) {
            LOG.atWarn().log("could not compare the ports with those in {}: {}", otherFile, e.problems());
            return List.of();
        }
    }

    /** Returns the listen addresses, by the option that changes them. */
    private static Map<String, Address> addresses(AgentConfig node) {

        Map<String, Address> addresses = new TreeMap<>();
        addresses.put(
                "'quorate-agent init --raft-port' or 'clusterctl member add --raft'",
                node.listen().raft());
        addresses.put(
                "'quorate-agent init --api-port' or 'clusterctl member add --api'",
                node.listen().api());
        node.postgres()
                .ifPresent(postgres -> addresses.put(
                        "'quorate-agent init --postgres-port' or 'clusterctl member add --postgres'",
                        postgres.listen()));
        node.listen().http().ifPresent(http -> addresses.put("--http HOST:PORT", http));
        return addresses;
    }
}
