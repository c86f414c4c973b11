package io.quorate.agent.os.scheduling;

import io.quorate.agent.os.NormalPriority;
import io.quorate.agent.os.Programs;
import io.quorate.agent.os.SchedulingClass;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Protects itself as an agent does, and prints the priority of each kind of program that it starts. */
final class ProtectedMain {
    private static final List<String> REPORT = List.of(
            "sh",
            "-c",
            "set -- $(cat /proc/$$/stat); echo nice=${19} realtime=${40} ambient=$(grep -c 'CapAmb:.*[1-9a-f]' /proc/$$/status)");

    private ProtectedMain() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        LoadProtection protection = LoadProtection.establish(ProtectionMethod.allowedBy(System.getenv()));
        System.out.println("agent realtime=" + SchedulingClass.areOwnThreadsRealTime());
        System.out.println("guard " + report(protection.guardPrefix()));
        System.out.println("server " + report(protection.workloadPrefix()));
        System.out.println("hook " + report(NormalPriority.prefix()));
    }

    private static String report(List<String> prefix) throws IOException, InterruptedException {
        return new Programs()
                .run(PriorityCommands.concat(prefix, REPORT), Map.of(), Duration.ofSeconds(30))
                .output()
                .strip();
    }
}
