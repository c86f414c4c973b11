package io.quorate.common;

import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Lists the boolean cluster-wide settings that configure Quorate itself. Each is off by default, and means nothing
 * to PostgreSQL. No name may begin with {@code backup.} or {@code dump.}, because released agents reject unknown names there.
 */
public enum ClusterOption {
    /** Declares that the cluster needs no backups, dumps or archiver, so that {@code check backup} does not warn. */
    ALLOW_NO_BACKUPS("check.allow_no_backups"),

    /** Records that a primary has archived WAL with its own command. An agent turns it on. See {@link ArchiveSettings}. */
    ARCHIVE_REQUIRED("archive.required"),

    /** Leaves {@code synchronous_commit = off} on subscriptions. */
    ALLOW_ASYNC_SUBSCRIPTIONS("subscriptions.allow_async_commit"),

    /** Lets planned changes of the primary empty the unlogged tables. */
    UNLOGGED_TABLES_EXPENDABLE("unlogged_tables.expendable"),

    /** Accepts rules in a standby cluster that admit more clients than those of its source. */
    ALLOW_WIDER_ACCESS("standby.allow_wider_access");

    private static final Pattern ON = Pattern.compile("(?i)on|true|yes|1");
    private static final Pattern OFF = Pattern.compile("(?i)off|false|no|0");

    private final String parameter;

    ClusterOption(String parameter) {
        this.parameter = parameter;
    }

    /** Returns the name for {@code clusterctl settings set}. */
    public String parameter() {
        return parameter;
    }

    /** Returns true if the cluster-wide parameters turn this option on. An invalid value accepts no risk. */
    public boolean isOn(Map<String, String> parameters) {
        return ON.matcher(parameters.getOrDefault(parameter, "")).matches();
    }

    public static boolean includes(String name) {
        return Stream.of(values()).anyMatch(option -> option.parameter.equals(name));
    }

    /** Returns a message if the name is that of an option and the value is not a boolean. */
    public static Optional<String> error(String name, String value) {
        return includes(name)
                        && !ON.matcher(value).matches()
                        && !OFF.matcher(value).matches()
                ? Optional.of("invalid value \"" + value + "\" for " + name + ": expected on or off")
                : Optional.empty();
    }
}
