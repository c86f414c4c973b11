package io.quorate.agent.app.node;

import io.quorate.agent.app.bootstrap.RaftRepair;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.feature.detach.DetachFile;
import io.quorate.agent.feature.quorumrecovery.RecoveryFiles;
import io.quorate.agent.os.Checksums;
import io.quorate.agent.os.DamagedFileException;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.agent.service.ShippedLibraries;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks the state directory when the agent starts. The caller must hold the {@link io.quorate.agent.service.AgentLock}. */
public final class StateCheck {
    private static final Logger LOG = LoggerFactory.getLogger(StateCheck.class);

    private StateCheck() {}

    /**
     * Damage that only an operator can repair.
     *
     * @param message names the file and the command
     * @param needsFence whether the file may have recorded that the cluster continues without this node
     */
    public record Damage(String message, boolean needsFence) {}

    /** Kills and fences PostgreSQL, even in a paused cluster. Returns true if no PostgreSQL process remains. */
    public static boolean fence(AgentConfig config) {
        try (LocalServer local = LocalServers.of(config, ShippedLibraries.guardScript(), ServerAccount.ofAgent())) {
            return local.isWitness()
                    || (local.fence().getAsBoolean() && local.guard().markNoLease());
        }
    }

    /** Repairs the files that can be repaired, and returns the first damage that prevents the start. */
    public static Optional<Damage> run(AgentConfig config) throws IOException {
        AgentConfig.Directories directories = config.directories();
        Path state = directories.state();
        if (!Checksums.areSupportedIn(state)) {
            LOG.atWarn().log("could not set an extended attribute on {}, so its files get no checksums", state);
        }
        List.of(state, directories.postgres(), directories.tls()).forEach(Checksums::repairIn);
        try {
            if (new DetachFile(state).read().isPresent()) {
                return Optional.empty();
            }
        } catch (DamagedFileException e) {
            return Optional.of(new Damage(
                    e.getMessage() + ". The cluster was detached, so this node needs no agent. If it was the primary"
                            + " and its data is still read-only, run 'quorate-agent detach-data'",
                    false));
        }
        RecoveryFiles recovery = new RecoveryFiles(state);
        Optional<String> damage = recovery.damage();
        if (damage.isEmpty()) {
            damage = RaftRepair.checkRecords(config);
        }
        return damage.isPresent() || config.isPlaintext()
                ? damage.map(message -> new Damage(message, recovery.isAffected()))
                : NodeIdentity.damage(directories.tls(), directories.secrets())
                        .map(message -> new Damage(message, false));
    }
}
