package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Installs the cluster-wide parameters in the file that this node's server reads at every start, provided that the
 * server accepts them.
 */
public final class SettingsInstallation {
    private static final Logger LOG = LoggerFactory.getLogger(SettingsInstallation.class);

    private final ServerContext context;
    private final BooleanSupplier isDataForeign;

    /**
     * Creates an installer for this node's server.
     *
     * @param isDataForeign returns true if the data directory holds data that does not belong to the cluster and must
     *     not be changed
     */
    public SettingsInstallation(ServerContext context, BooleanSupplier isDataForeign) {
        this.context = context;
        this.isDataForeign = isDataForeign;
    }

    /** Returns the settings version in this node's files, or 0 if none has been installed. */
    public long version() throws IOException {
        return SettingsText.versionIn(context.shared().current());
    }

    /**
     * Installs the recorded settings before a server start. A failure does not prevent the start:
     * {@code NodeSettings.apply} encounters it again and reports it.
     */
    public void installRecorded(Deadline deadline) throws InterruptedException {
        SettingsVersion version = context.shared().recorded();
        try {
            if (version.number() >= version()) {
                var _ = install(version, deadline);
            }
        } catch (IOException | OperationFailed e) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("reason", FailureText.of(e))
                    .log(
                            "could not install the latest cluster-wide parameters; PostgreSQL starts with an older version");
        }
    }

    /** Validates and installs a settings version. Returns the previous content of the file. */
    public String install(SettingsVersion version, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        String text = SettingsText.of(version);
        String before = context.shared().current();
        removeDuplicatesFromAutoConfig(before);
        boolean isNothing = version.number() == 0 && before.isEmpty();
        if (isNothing || before.equals(text) || context.shared().refusal(text).isPresent()) {
            return context.shared().started();
        }
        // Validate first: while a file contains an unknown parameter, PostgreSQL rejects every reload, including the
        // agent's.
        SettingsValidation validation = new SettingsValidation(context);
        List<String> problems = validation.problems(version.settings(), deadline);
        if (problems.isEmpty()) {
            context.shared().put(text);
            removeDuplicatesFromAutoConfig(text);
        } else if (validation.areCausedByLocalFiles(problems, deadline)) {
            // Recording a rejection would be permanent. Failing instead retries this version until the file has been
            // corrected.
            throw new OperationFailed("a configuration file of this node is invalid: " + String.join("; ", problems));
        } else {
            context.shared().refuse(text, String.join("; ", problems));
        }
        return before;
    }

    /**
     * Removes ALTER SYSTEM settings that have the same value as these cluster-wide parameters. They would override the
     * next change, on this node and on every node cloned from it in the meantime. The values in effect do not change.
     */
    private void removeDuplicatesFromAutoConfig(String settings) throws IOException {
        if (isDataForeign.getAsBoolean()
                || !context.fence().isMarked()
                || context.rejoin().isUnderWay()) {
            return;
        }
        Map<String, String> same = values(settings);
        for (ForeignSetting removed : new ManagedFiles(context)
                .removeFromAutoConfig(setting -> setting.value().equals(same.get(setting.name())))) {
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("parameter", removed.name())
                    .log("removed an ALTER SYSTEM setting that duplicates a cluster-wide parameter");
        }
    }

    /** Returns the raw values by parameter name. */
    static Map<String, String> values(String text) {
        Map<String, String> values = new HashMap<>();
        ConfigText.lines(RawText.of(text))
                .forEach(line -> ConfigText.nameIn(line).ifPresent(name -> values.put(name, ConfigText.valueIn(line))));
        return values;
    }
}
