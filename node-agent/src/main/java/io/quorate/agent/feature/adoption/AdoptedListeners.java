package io.quorate.agent.feature.adoption;

import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.postgres.config.ListenerSettings;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Adapts and reports the addresses and sockets of an adopted server, which become cluster-wide parameters. */
final class AdoptedListeners {
    /** The values of listen_addresses that include a loopback address, and that every host has. */
    private static final Set<String> ON_EVERY_HOST =
            Set.of("*", "0.0.0.0", "::", ListenerSettings.LOOPBACK, "127.0.0.1", "::1");

    /** The socket directories that exist on every host with PostgreSQL's packages. */
    private static final Set<String> USUAL_DIRECTORIES = Set.of("/var/run/postgresql", "/run/postgresql", "/tmp", ".");

    private AdoptedListeners() {}

    /** Adds localhost to a value of listen_addresses that has no loopback address. */
    static String withLoopback(String list) {
        if (elements(list).stream().anyMatch(ON_EVERY_HOST::contains)) {
            return list;
        }
        return list.isBlank() ? ListenerSettings.LOOPBACK : list + "," + ListenerSettings.LOOPBACK;
    }

    /** Reports what local clients lose, and what the other nodes need in order to serve them. */
    static void report(AdoptionReport.Draft draft, ServerConfig settings, Map<String, String> clusterWide) {
        ListenerSettings adopted = ListenerSettings.of(clusterWide, settings.localClients());
        String remedy =
                ". To keep them, set postgres.local_clients to true in the agent configuration file of every node";
        if (!clusterWide.containsKey(ListenerSettings.DIRECTORIES) && !adopted.hasPublicSocket()) {
            draft.warn("connections through the Unix-domain socket stop, except those of the superuser" + remedy);
        }
        if (settings.localClients().isPortShared()) {
            draft.warn("the server listens only on " + settings.host()
                    + ", because another node on this host uses port " + settings.port());
        } else if (adopted.addresses().isEmpty() && !ON_EVERY_HOST.contains(settings.host())) {
            draft.warn("connections to localhost stop" + remedy);
        } else {
            draft.change("each node listens on its own address (here " + settings.host() + ")"
                    + (adopted.addresses().isEmpty() ? "" : " and on '" + adopted.addresses() + "'"));
        }
        List<String> ofThisHost = elements(adopted.addresses()).stream()
                .filter(address -> !ON_EVERY_HOST.contains(address) && !address.equals(settings.host()))
                .toList();
        if (!ofThisHost.isEmpty()) {
            draft.change("only a node that has the address listens on " + String.join(", ", ofThisHost)
                    + "; add the corresponding addresses of the other nodes to the cluster-wide listen_addresses");
        }
        for (String directory : elements(adopted.directories().orElse(""))) {
            if (!USUAL_DIRECTORIES.contains(directory.replaceFirst("(?<=.)/+$", "")) && !directory.startsWith("@")) {
                draft.warn("each node needs the socket directory " + directory + ", writable for the agent's user");
            }
        }
        if (!adopted.group().isEmpty()) {
            draft.warn("each node needs the group " + adopted.group() + " (" + ListenerSettings.GROUP
                    + "), with the agent's user as a member");
        }
    }

    private static List<String> elements(String list) {
        return ListenerSettings.split(list).orElse(List.of());
    }
}
