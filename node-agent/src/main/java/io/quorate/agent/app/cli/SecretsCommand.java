package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.SecretFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Implements {@code quorate-agent secrets}, which creates the passwords and the certificate authority of a new cluster.
 */
@Command(
        name = "secrets",
        description =
                "Create the passwords and the certificate authority (CA) for a new cluster. Run this command once, and copy the files to the secrets_directory of every node. Existing files are kept.",
        mixinStandardHelpOptions = true,
        footer = "  quorate-agent secrets --directory /etc/quorate/secrets")
final class SecretsCommand implements Callable<Integer> {

    @Option(
            names = "--directory",
            paramLabel = "DIR",
            required = true,
            description = "Directory for the files. It is created with mode 0700.")
    private Path directory = Path.of("");

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws InterruptedException {
        PrintWriter err = spec.commandLine().getErr();
        List<String> arguments =
                List.of(spec.name(), "--directory", directory.toAbsolutePath().toString());
        try {
            // Run as the directory's owner, because secret files owned by root would prevent the agent from starting.
            Optional<Integer> exitCodeAsOwner = RunAsOwner.runFor(directory, arguments, err);
            return exitCodeAsOwner.isPresent()
                    ? exitCodeAsOwner.get()
                    : createSecrets().code();
        } catch (NewSecrets.RefusedException e) {
            err.println(e.getMessage());
        } catch (IOException e) {
            err.println("--directory: could not use directory \"" + directory + "\": " + e);
        }
        return AgentExit.PRECONDITION.code();
    }

    private AgentExit createSecrets() throws IOException, NewSecrets.RefusedException {
        NewSecrets secrets = NewSecrets.in(directory, "--directory");
        for (String name : SecretFiles.NAMES) {
            spec.commandLine().getOut().println(secrets.createPassword(name));
        }
        secrets.createCertificateAuthority().forEach(spec.commandLine().getOut()::println);
        return AgentExit.OK;
    }
}
