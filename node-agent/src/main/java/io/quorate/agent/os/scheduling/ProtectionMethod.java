package io.quorate.agent.os.scheduling;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** A way to give the agent CPU time on an overloaded host. The service definition says which ones the agent may use. */
public enum ProtectionMethod {
    /** The agent's control group is delegated to it, and PostgreSQL runs in a subgroup. */
    CGROUP,
    /** The guards run with a real-time priority, and so does the agent if no control group protects it. */
    REALTIME,
    /** PostgreSQL runs at nice 19 if nothing else is available. This suits only a control group that holds nothing but this node. */
    NICE;

    /** The name has no {@code QUORATE_} prefix, because earlier agents refuse to start with an unknown variable of that prefix. */
    public static final String VARIABLE = "AGENT_LOAD_PROTECTION";

    /**
     * Returns the methods that the environment allows.
     *
     * @throws IllegalArgumentException if the variable names an unknown method
     */
    public static Set<ProtectionMethod> allowedBy(Map<String, String> environment) {
        String value = environment.getOrDefault(VARIABLE, "");
        Set<ProtectionMethod> methods = EnumSet.noneOf(ProtectionMethod.class);
        for (String word : value.split(",", -1)) {
            if (!word.isBlank()) {
                methods.add(Arrays.stream(values())
                        .filter(method -> method.word().equalsIgnoreCase(word.strip()))
                        .findFirst()
                        .orElseThrow(() -> new IllegalArgumentException("invalid value \"" + value + "\" for "
                                + VARIABLE + ": expected a comma-separated list of cgroup, realtime and nice")));
            }
        }
        return methods;
    }

    /** Returns the name of this method as it is written in the environment variable. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
