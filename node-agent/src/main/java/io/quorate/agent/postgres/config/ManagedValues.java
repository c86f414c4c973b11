package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigLine;
import java.util.Map;
import java.util.TreeMap;

/** Lists the parameter values that the agent's own configuration file gives to a server. */
public final class ManagedValues {
    private ManagedValues() {}

    /**
     * Returns the values by parameter name. A value is a default that the user can override, unless
     * {@link OwnedSettings} includes the name.
     */
    public static Map<String, String> of(ServerContext context, int majorVersion) {
        Map<String, String> values = new TreeMap<>();
        new ManagedConfig(context.settings(), context.files())
                .text(majorVersion)
                .lines()
                .flatMap(line -> ConfigLine.parse(RawText.of(line)).stream())
                .filter(line -> !line.isInclude())
                .forEach(line -> values.put(line.name(), RawText.readable(line.value())));
        values.put(SlotWalLimit.PARAMETER, SlotWalLimit.initial(context.files()) + "GB");
        return values;
    }
}
