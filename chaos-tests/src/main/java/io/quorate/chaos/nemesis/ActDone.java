package io.quorate.chaos.nemesis;

import io.quorate.chaos.day.Act;
import io.quorate.chaos.day.ActTarget;
import io.quorate.chaos.day.ShellFunctions;
import io.quorate.chaos.lab.ExecResult;
import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.Lab;
import io.quorate.client.Endpoint;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Problem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Simulates a DBA who performs an ordinary action, reads the remedy in the cluster status, and applies it. */
record ActDone(Act act) implements Nemesis {
    /**
     * How long to wait for the status to report the problem. The agents check every 5 s, and open a new session every
     * 10 s.
     */
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(45);

    private static final Duration REVERT_TIMEOUT = Duration.ofSeconds(90);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    @Override
    public String name() {
        return act.name();
    }

    @Override
    public boolean keepsMajority() {
        return act.keepsClients();
    }

    @Override
    public Injection inject(Scene scene) {
        Lab lab = scene.lab();
        List<Host> hosts = hosts(scene);
        List<String> names = hosts.stream().map(Host::name).toList();
        List<String> objections = new ArrayList<>();
        List<String> outputs = new ArrayList<>();
        for (Host host : hosts) {
            ExecResult answer = run(lab, host, act.does());
            outputs.add("on " + host.name() + " " + text(answer));
            if (!answer.isSuccess()) {
                objections.add("'" + act + "' failed on " + host.name() + ": " + text(answer));
            }
        }
        if (objections.isEmpty()
                && !act.expectedProblems().isEmpty()
                && !await(REPORT_TIMEOUT, () -> isReported(lab))) {
            objections.add("while '" + act + "' was in effect, the status did not report " + act.expectedProblems()
                    + " within " + REPORT_TIMEOUT + "; it reported " + problems(lab));
        }
        return new Injection(
                names,
                () -> Optional.of(String.join("; ", outputs)),
                () -> revert(lab, hosts).ifPresent(objections::add),
                () -> List.copyOf(objections));
    }

    private List<Host> hosts(Scene scene) {
        return switch (act.place()) {
            case DATABASE, PRIMARY -> List.of(scene.primaryHost());
            case STANDBY -> List.of(scene.standby());
            case EVERY_SERVER ->
                scene.lab().hosts().stream().filter(Host::hasData).toList();
        };
    }

    /** Reverts the action, and returns a description of the failure if that is not possible. */
    private Optional<String> revert(Lab lab, List<Host> hosts) {
        if (act.revertScript().isEmpty()) {
            return Optional.empty();
        }
        List<Host> left = new ArrayList<>(hosts);
        List<String> last = new ArrayList<>();
        boolean isReverted = await(REVERT_TIMEOUT, () -> {
            last.clear();
            left.removeIf(host -> {
                Host where = act.place() == ActTarget.DATABASE ? primary(lab).orElse(host) : host;
                ExecResult answer = run(lab, where, act.revertScript());
                last.add("on " + where.name() + " " + text(answer));
                return answer.isSuccess();
            });
            return left.isEmpty();
        });
        return Evidence.when(
                !isReverted,
                "could not revert '" + act + "' within " + REVERT_TIMEOUT + ": " + String.join("; ", last));
    }

    private static Optional<Host> primary(Lab lab) {
        return lab.status()
                .map(ClusterStatus::getPrimary)
                .filter(name -> !name.isEmpty())
                .map(lab::host);
    }

    private static ExecResult run(Lab lab, Host host, String script) {
        String endpoints = lab.endpoints().stream().map(Endpoint::toString).collect(Collectors.joining(","));
        String settings = "ENDPOINTS=" + endpoints + " STATE=" + host.stateDirectory() + "\n";
        return host.execAsAccount("sh", "-c", settings + ShellFunctions.DEFINITIONS + script);
    }

    /** Describes the last line of output and the exit code of a command. */
    private static String text(ExecResult answer) {
        String last = Stream.of(answer.stdout(), answer.stderr())
                .flatMap(String::lines)
                .filter(line -> !line.isBlank())
                .reduce("nothing", (before, line) -> line);
        return "printed '" + last.strip() + "' and exited with code " + answer.exitCode();
    }

    private boolean isReported(Lab lab) {
        String reported = problems(lab).toLowerCase(Locale.ROOT);
        return act.expectedProblems().stream().allMatch(word -> reported.contains(word.toLowerCase(Locale.ROOT)));
    }

    private static String problems(Lab lab) {
        return lab.status().map(ClusterStatus::getProblemsList).orElse(List.of()).stream()
                .map(ActDone::text)
                .toList()
                .toString();
    }

    private static String text(Problem problem) {
        return problem.getNode() + ": [" + problem.getCode() + "] " + problem.getWhat() + " -> " + problem.getRemedy();
    }

    private static boolean await(Duration limit, BooleanSupplier condition) {
        long begin = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - begin > limit.toNanos()) {
                return false;
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        return true;
    }
}
