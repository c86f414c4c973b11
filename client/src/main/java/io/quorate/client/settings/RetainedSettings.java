package io.quorate.client.settings;

import io.quorate.proto.v1.SettingsHistory;
import io.quorate.proto.v1.SettingsVersion;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** The versions of the cluster-wide settings that the cluster has retained, ordered by number. */
public record RetainedSettings(List<SettingsVersion> versions) {
    public static RetainedSettings of(SettingsHistory history) {
        return new RetainedSettings(history.getVersionsList());
    }

    /** Returns the current version, which has the number 0 if no settings were ever recorded. */
    public SettingsVersion last() {
        return versions.isEmpty() ? SettingsVersion.getDefaultInstance() : versions.getLast();
    }

    /**
     * Returns the version with the given number. Version 0, the empty settings, always exists.
     *
     * @throws ParameterException if the version has not been retained
     */
    SettingsVersion get(CommandLine command, long number) {
        if (number == 0) {
            return SettingsVersion.getDefaultInstance();
        }
        return versions.stream()
                .filter(version -> version.getNumber() == number)
                .findFirst()
                .orElseThrow(() -> new ParameterException(
                        command,
                        "invalid value \"" + number
                                + "\" for the settings version: expected one of the retained versions "
                                + versions.stream()
                                        .map(SettingsVersion::getNumber)
                                        .toList()));
    }
}
