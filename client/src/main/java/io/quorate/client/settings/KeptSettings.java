package io.quorate.client.settings;

import io.quorate.proto.v1.SettingsHistory;
import io.quorate.proto.v1.SettingsVersion;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** The versions of PostgreSQL's settings that the cluster still knows, by their numbers. */
public record KeptSettings(List<SettingsVersion> versions) {
    static KeptSettings of(SettingsHistory history) {
        return new KeptSettings(history.getVersionsList());
    }

    /** The one that holds; number 0 when nobody has set anything. */
    public SettingsVersion last() {
        return versions.isEmpty() ? SettingsVersion.getDefaultInstance() : versions.get(versions.size() - 1);
    }

    /** @throws ParameterException if it is not kept; 0 always is */
    SettingsVersion get(CommandLine command, long number) {
        if (number == 0) {
            return SettingsVersion.getDefaultInstance();
        }
        return versions.stream()
                .filter(version -> version.getNumber() == number)
                .findFirst()
                .orElseThrow(() -> new ParameterException(
                        command,
                        "'" + number + "' is no version that is kept, expected one of "
                                + versions.stream()
                                        .map(SettingsVersion::getNumber)
                                        .toList()));
    }
}
