package io.quorate.agent.core.fencing;

import io.quorate.agent.os.BootId;
import io.quorate.agent.os.ProcUptimeClock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * A stand-alone program that starts the guards like an agent and then waits to be killed, to test that the guards
 * outlive it.
 */
final class GuardStarter {
    private GuardStarter() {}

    public static void main(String[] arguments) throws Exception {
        Guard guard = new Guard(
                Path.of(arguments[0]),
                Path.of(arguments[1]),
                Path.of(arguments[2]),
                new ProcUptimeClock(),
                BootId.read());
        System.out.write((guard.ensureRunning() + "\n").getBytes(StandardCharsets.US_ASCII));
        System.out.flush();
        System.in.read();
    }
}
