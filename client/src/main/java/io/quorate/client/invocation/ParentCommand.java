package io.quorate.client.invocation;

import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A command that only groups subcommands, such as {@code member}. Running it without one is a usage error by default. */
@Command
public abstract class ParentCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    /** Creates the subcommands, in the order in which the help lists them. */
    public abstract List<Callable<Integer>> subcommands(Invocation invocation);

    @Override
    public Integer call() {
        throw new ParameterException(
                spec.commandLine(),
                "command is missing: expected one of "
                        + String.join(", ", spec.subcommands().keySet()));
    }
}
