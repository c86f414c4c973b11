package io.quorate.client.apply;

import io.quorate.client.Outcome;
import io.quorate.client.settings.SettingsDifference;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * One request that makes the cluster match a part of the file.
 *
 * @param difference the removed and added lines, without secrets
 * @param losses the losses, which a script has to accept with {@code --accept-loss}
 * @param weakenings the weakened guarantees, which a script has to confirm with {@code --yes}
 * @param request makes the change
 */
record Change(
        SettingsDifference difference, List<String> losses, List<String> weakenings, Supplier<Outcome<?>> request) {
    List<String> warnings() {
        return Stream.concat(losses.stream(), weakenings.stream()).toList();
    }

    /** Returns the difference between the wanted values and the current ones, as lines that begin with the prefix. */
    static SettingsDifference difference(String prefix, Map<String, String> current, Map<String, String> wanted) {
        List<String> names = wanted.keySet().stream()
                .filter(name -> !Objects.equals(wanted.get(name), current.get(name)))
                .toList();
        return new SettingsDifference(
                names.stream()
                        .map(name -> prefix + name + " = '" + current.get(name) + "'")
                        .toList(),
                names.stream()
                        .map(name -> prefix + name + " = '" + wanted.get(name) + "'")
                        .toList(),
                Set.copyOf(names));
    }
}
