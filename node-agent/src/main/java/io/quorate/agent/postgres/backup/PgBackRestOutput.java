package io.quorate.agent.postgres.backup;

import io.quorate.common.SecretMask;
import java.util.Optional;
import java.util.regex.Pattern;

/** Extracts values from what pgBackRest prints. This class has no side effects. */
public final class PgBackRestOutput {
    /** Matches the current value in the help output. With several repositories, newer versions print one line for each. */
    private static final Pattern CURRENT_VALUE = Pattern.compile("(?m)^current:(?: |\\n +repo1: )(.+)$");

    private static final Pattern STORE_ERROR_CODE = Pattern.compile("<Code>([\\w.]{1,64})</Code>");

    private PgBackRestOutput() {}

    /** Returns the value that {@code pgbackrest help COMMAND OPTION} shows, or empty if the option has its default. */
    public static Optional<String> currentValue(String help) {
        return CURRENT_VALUE
                .matcher(help)
                .results()
                .map(found -> found.group(1).strip())
                .findFirst();
    }

    /**
     * Returns the first line of an error, and the error code of an object store, such as {@code AccessDenied}. The
     * other lines quote the request and the response, which can contain keys.
     */
    public static String cause(String error) {
        String first = error.lines().findFirst().orElse("").strip().replaceFirst(":$", "");
        return SecretMask.text(first)
                + STORE_ERROR_CODE
                        .matcher(error)
                        .results()
                        .map(found -> ": " + found.group(1))
                        .findFirst()
                        .orElse("");
    }
}
