package io.quorate.agent.os;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Builds command prefixes that keep a program from inheriting the agent's real-time priority, and the capability to obtain one. The
 * methods throw {@link UncheckedIOException} if {@code /proc/self} cannot be read.
 */
public final class NormalPriority {
    private static final String AMBIENT = "CapAmb:";
    private static final long CAP_SYS_NICE = 1L << 23;

    private NormalPriority() {}

    /** Returns the prefix that is needed now. It is empty for an agent without such privileges. */
    public static List<String> prefix() {
        try {
            return SchedulingClass.of(ProcessHandle.current().pid()).isRealTime() ? reset() : dropCapability();
        } catch (IOException e) {
            throw new UncheckedIOException("could not read the agent's scheduling policy", e);
        }
    }

    /** Returns a prefix that also stays correct if the agent obtains a real-time priority later. */
    public static List<String> reset() {
        return Stream.concat(Stream.of("chrt", "--other", "0"), dropCapability().stream())
                .toList();
    }

    /** Returns the prefix that only drops {@code CAP_SYS_NICE}, which the kernel passes on if it is an ambient capability. */
    public static List<String> dropCapability() {
        try {
            boolean isAmbient = Files.readAllLines(Path.of("/proc/self/status"), StandardCharsets.ISO_8859_1).stream()
                    .filter(line -> line.startsWith(AMBIENT))
                    .map(line -> line.substring(AMBIENT.length()).strip())
                    .anyMatch(mask -> (Long.parseUnsignedLong(mask, 16) & CAP_SYS_NICE) != 0);
            return isAmbient ? List.of("setpriv", "--inh-caps=-sys_nice", "--") : List.of();
        } catch (IOException e) {
            throw new UncheckedIOException("could not read the agent's capabilities", e);
        }
    }
}
