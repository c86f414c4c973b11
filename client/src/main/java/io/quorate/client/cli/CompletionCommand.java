package io.quorate.client.cli;

import io.quorate.client.invocation.Candidates;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** Prints what a shell needs to complete clusterctl's words. */
@Command(
        name = "completion",
        sortOptions = false,
        description = {
            "Prints a script with which the shell completes commands, options and their values.",
            "  bash  clusterctl completion bash >~/.local/share/bash-completion/completions/clusterctl",
            "  zsh   clusterctl completion zsh >~/.clusterctl.zsh, and in ~/.zshrc: source ~/.clusterctl.zsh"
        },
        footer = "  clusterctl completion bash")
final class CompletionCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(
            paramLabel = "SHELL",
            converter = ShellConverter.class,
            completionCandidates = Names.class,
            description = "bash or zsh.")
    private ShellKind shell = ShellKind.BASH;

    CompletionCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        CommandSpec root = spec.root();
        String script = AutoComplete.bash(root.name(), root.commandLine());
        // Its long introduction tells how to install scripts that were written in another way.
        String body = script.substring(script.indexOf("\n\n") + 1);
        invocation.result("# Completes clusterctl in " + shell.word() + ": printed by 'clusterctl completion "
                + shell.word() + "', version " + BuildVersion.read() + ".\n" + body);
        return ExitCode.OK.number();
    }

    /** The script is the same for both: in zsh it turns on that shell's support of bash's. */
    enum ShellKind {
        BASH,
        ZSH;

        String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** What a shell may complete. */
    static final class Names extends Candidates {
        Names() {
            super(List.of(ShellKind.BASH.word(), ShellKind.ZSH.word()));
        }
    }

    /** Reads what was typed. */
    static final class ShellConverter implements ITypeConverter<ShellKind> {
        @Override
        public ShellKind convert(String text) {
            return switch (text) {
                case "bash" -> ShellKind.BASH;
                case "zsh" -> ShellKind.ZSH;
                default -> throw new TypeConversionException("'" + text + "', expected bash or zsh");
            };
        }
    }
}
