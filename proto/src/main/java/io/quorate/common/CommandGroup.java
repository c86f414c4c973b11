package io.quorate.common;

import java.util.List;

/** Commands with a common purpose, which {@code --help} lists in this order under one heading. */
public record CommandGroup(String heading, List<String> commands) {
    public CommandGroup {
        commands = List.copyOf(commands);
    }

    public static CommandGroup of(String heading, String... commands) {
        return new CommandGroup(heading, List.of(commands));
    }
}
