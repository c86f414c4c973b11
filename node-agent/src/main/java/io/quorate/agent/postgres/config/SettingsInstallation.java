package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Puts the settings that are the same on all nodes where every start of this node's server reads them, if it takes them. */
public final class SettingsInstallation {
    private static final Logger LOG = LoggerFactory.getLogger(SettingsInstallation.class);

    private final ServerContext on;
    private final BooleanSupplier areDataOthers;

    /** @param areDataOthers what stands in the place of this node's data is not the cluster's, and not to be changed */
    public SettingsInstallation(ServerContext on, BooleanSupplier areDataOthers) {
        this.on = on;
        this.areDataOthers = areDataOthers;
    }

    /** The version that this node's files have; 0 before the first. */
    public long version() throws IOException {
        return SettingsText.versionIn(on.shared().current());
    }

    /** Before a start. What goes wrong here keeps no server down: {@code NodeSettings.apply} meets it again, and tells. */
    public void installRecorded(Deadline deadline) throws InterruptedException {
        SettingsVersion version = on.shared().recorded();
        try {
            if (version.number() >= version()) {
                String unused = install(version, deadline);
            }
        } catch (IOException | OperationFailed e) {
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .addKeyValue("reason", e.getMessage())
                    .log("PostgreSQL starts with older settings than the cluster has");
        }
    }

    /** Returns what stood in the file before. */
    public String install(SettingsVersion version, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        String text = SettingsText.of(version);
        String before = on.shared().current();
        cedeTo(before);
        boolean isNothing = version.number() == 0 && before.isEmpty();
        if (isNothing || before.equals(text) || on.shared().refusal(text).isPresent()) {
            return on.shared().started();
        }
        // PostgreSQL refuses every reload, also the agent's, while a file has a name that it does not know.
        SettingsTrial trial = new SettingsTrial(on);
        List<String> problems = trial.problems(version.settings(), deadline);
        if (problems.isEmpty()) {
            on.shared().put(text);
            cedeTo(text);
        } else if (trial.areOfOwnFiles(problems, deadline)) {
            // A refusal would be permanent. This version is tried again until the file has been corrected.
            throw new OperationFailed("a configuration file of this node is invalid: " + String.join("; ", problems));
        } else {
            on.shared().refuse(text, String.join("; ", problems));
        }
        return before;
    }

    /**
     * ALTER SYSTEM loses what it says as these settings of all nodes do: it would win over their next value, here and on each node that is cloned
     * meanwhile. Nothing changes in force.
     */
    private void cedeTo(String settings) throws IOException {
        if (areDataOthers.getAsBoolean()
                || !on.fence().isMarked()
                || on.rejoin().isUnderWay()) {
            return;
        }
        Map<String, String> same = values(settings);
        for (ForeignSetting gone : new ManagedFiles(on)
                .removeFromAutoConfig(setting -> setting.value().equals(same.get(setting.name())))) {
            LOG.atInfo()
                    .addKeyValue("node", on.settings().node())
                    .addKeyValue("parameter", gone.name())
                    .log("took out of ALTER SYSTEM what the settings of all nodes say as well");
        }
    }

    /** Raw, by name. */
    private static Map<String, String> values(String text) {
        Map<String, String> values = new HashMap<>();
        ConfigText.lines(RawText.of(text))
                .forEach(line -> ConfigText.nameIn(line).ifPresent(name -> values.put(name, ConfigText.valueIn(line))));
        return values;
    }
}
