package io.quorate.agent.network.peer;

import io.quorate.agent.config.Address;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.pki.HostAddress;
import io.quorate.common.LocalApi;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.transport.HostName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves the host names of all members regularly, so that their addresses are known when a DNS outage begins. It stores the addresses for
 * an agent that is restarted during the outage.
 */
public record KnownAddresses(Path stateDirectory, ClusterLog log) {
    private static final Logger LOG = LoggerFactory.getLogger(KnownAddresses.class);

    /** Makes this process use the stored addresses for names that it cannot resolve. A damaged file does not prevent the start. */
    public static void install(Path stateDirectory) {
        PeerResolver.install();
        try {
            for (String line : StateFile.skipDamagedLines(
                    stateDirectory.resolve(LocalApi.ADDRESSES_FILE), StandardCharsets.ISO_8859_1, Optional::of)) {
                List<String> words = List.of(line.split(" ", -1));
                HostName.of(words.get(0))
                        .remember(words.stream()
                                .skip(1)
                                .flatMap(word -> HostAddress.parse(word).stream())
                                .toList());
            }
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("could not read the last addresses of the members");
        }
    }

    public void refresh() throws IOException {
        String text = log.applied().state().members().values().stream()
                .flatMap(member -> member.addresses().stream())
                .map(address -> Address.parse(address).host())
                .distinct()
                .filter(host -> !HostName.isLiteral(host)
                        && !HostName.of(host).resolve().isEmpty())
                .map(host -> host + " " + String.join(" ", HostName.of(host).knownAsText()) + "\n")
                .collect(Collectors.joining());
        var _ = !text.isEmpty()
                && DurableFiles.ofAgent().writeChanged(stateDirectory.resolve(LocalApi.ADDRESSES_FILE), text);
    }
}
