package io.quorate.client.cli;

import io.quorate.client.invocation.AccessChoice;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Mistake;
import io.quorate.client.invocation.Shell;
import io.quorate.client.invocation.Terminal;
import io.quorate.client.startup.HeadStart;
import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.Reader;
import java.security.Security;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;

/** The program {@code clusterctl}. */
public final class ClusterctlMain {
    private ClusterctlMain() {}

    /** Ends the process with one of {@link ExitCode}. */
    public static void main(String[] args) {
        Shell shell = Shell.ofProcess();
        prepare(AccessChoice.mayBeNeeded(shell.environment(), args));
        int status = run(shell, args);
        shell.out().flush();
        shell.err().flush();
        System.exit(status);
    }

    /** For the whole process, before its first connection. */
    static void prepare(boolean isTls) {
        // Else 'follow' and 'wait' would miss a node for 10 s after its name is back.
        Security.setProperty("networkaddress.cache.negative.ttl", "1");
        HeadStart.forCalls(isTls);
        if (isTls) {
            LeanTls.install();
            HeadStart.forKeys();
        } else {
            PlaintextOnly.install();
        }
    }

    /**
     * Runs clusterctl in this process, where no person sits: for a program that asks so often that a process for each question would cost
     * more than the answers.
     *
     * @param environment with {@code CLUSTERCTL_ENDPOINTS}, unless the arguments name them
     * @return one of {@link ExitCode}
     */
    public static int run(Map<String, String> environment, PrintWriter out, PrintWriter err, String... args) {
        BufferedReader nobody = new BufferedReader(Reader.nullReader());
        return run(new Shell(nobody, out, err, new Terminal(false, false, false), environment), args);
    }

    /** Returns the model of all commands and their options, without running a command. */
    public static CommandSpec commandModel() {
        return RootCommand.commandModel(Shell.ofProcess());
    }

    static int run(Shell shell, String... args) {
        Optional<Callable<Integer>> plain = PlainQuestion.read(shell, args);
        if (plain.isPresent()) {
            try {
                return plain.get().call();
            } catch (Mistake mistake) {
                // Nobody was asked yet, and picocli knows how to tell it.
                return RootCommand.run(shell, args);
            } catch (Exception bug) {
                return admit(shell, bug);
            }
        }
        return RootCommand.run(shell, args);
    }

    /** A bug tells nothing about what happened in the cluster. */
    static int admit(Shell shell, Exception bug) {
        shell.err().println("clusterctl: internal error, please report it: " + bug);
        return ExitCode.OUTCOME_UNKNOWN.number();
    }
}
