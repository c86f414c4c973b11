package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentConfig.PostgresConfig;
import io.quorate.agent.config.SlotLists;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Option;

/** The options of {@code init} that choose which roles, databases and replication slots the new cluster has. */
final class ObjectOptions {
    @Option(
            names = "--no-application",
            description = "Do not create the role and the database app. Existing ones are never changed.")
    private boolean omitsApplication;

    @Option(
            names = "--keep-slot",
            split = ",",
            paramLabel = "SLOT",
            description = "With --adopt, keep these replication slots although they seem to belong to former standbys.")
    private Set<String> keptSlots = new HashSet<>();

    @Option(
            names = "--drop-slot",
            split = ",",
            paramLabel = "SLOT",
            description = "With --adopt, drop these replication slots instead of making them permanent.")
    private Set<String> droppedSlots = new HashSet<>();

    /** Returns the options as settings of the agent configuration file, by path. */
    Map<String, String> settings() {
        Map<String, String> settings = new SlotLists(keptSlots, droppedSlots).asSettings();
        if (omitsApplication) {
            settings.put("postgres.create_application", "false");
        }
        return settings;
    }

    /**
     * Checks that the options have an effect with this configuration. An existing file is never changed.
     *
     * @throws NewSecrets.RefusedException if an option would be ignored
     */
    void requireEffectIn(AgentConfig config) throws NewSecrets.RefusedException {
        Optional<PostgresConfig> postgres = config.postgres();
        if (omitsApplication
                && postgres.filter(server -> !server.createsApplication()).isEmpty()) {
            throw new NewSecrets.RefusedException("--no-application has no effect on a witness or on an existing"
                    + " configuration file: set postgres.create_application to false in the file of each data node");
        }
        boolean hasSlots = postgres.filter(PostgresConfig::adopt)
                .map(PostgresConfig::adoptedSlots)
                .filter(lists ->
                        lists.keep().containsAll(keptSlots) && lists.drop().containsAll(droppedSlots))
                .isPresent();
        if (!hasSlots && !(keptSlots.isEmpty() && droppedSlots.isEmpty())) {
            throw new NewSecrets.RefusedException("--keep-slot and --drop-slot need --adopt, and have no effect on an"
                    + " existing configuration file: set postgres.keep_slots and postgres.drop_slots there");
        }
    }
}
