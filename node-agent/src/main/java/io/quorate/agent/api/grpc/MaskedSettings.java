package io.quorate.agent.api.grpc;

import io.quorate.common.SecretMask;
import io.quorate.proto.v1.SettingsHistory;
import io.quorate.proto.v1.SettingsVersion;
import java.util.HashMap;
import java.util.Map;

/** Masks the cluster-wide settings for a viewer. Hidden values are numbered, so that the history still shows their changes. */
final class MaskedSettings {
    private final Map<String, Integer> numbers = new HashMap<>();

    private MaskedSettings() {}

    static SettingsHistory of(SettingsHistory history) {
        SettingsHistory.Builder masked = history.toBuilder();
        masked.getVersionsBuilderList().forEach(new MaskedSettings()::mask);
        return masked.build();
    }

    private void mask(SettingsVersion.Builder version) {
        version.getParametersBuilderList()
                .forEach(each -> each.setValue(numbered(
                        each.getName() + "=" + each.getValue(), SecretMask.value(each.getName(), each.getValue()))));
        for (int i = 0; i < version.getHbaLinesCount(); i++) {
            version.setHbaLines(i, numbered(version.getHbaLines(i), SecretMask.rule(version.getHbaLines(i))));
        }
    }

    private String numbered(String original, String masked) {
        return original.endsWith(masked)
                ? masked
                : masked.replace(
                        SecretMask.HIDDEN,
                        "(hidden " + numbers.computeIfAbsent(original, _ -> numbers.size() + 1) + ")");
    }
}
