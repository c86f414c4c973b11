package io.quorate.consensus.ratis;

import org.apache.ratis.util.ExitUtils;

/** Permanently prevents Ratis from terminating the process, because the agent must fence PostgreSQL before it exits. */
final class ProcessExit {
    private static boolean isDisabled;

    private ProcessExit() {}

    /**
     * Disables the {@code System.exit} call that Ratis makes by default when it cannot listen on its port. Loading the
     * Ratis class that has this switch also replaces the agent's handler for uncaught exceptions, so this method
     * restores the handler.
     */
    static synchronized void disableInRatis() {
        if (!isDisabled) {
            Thread.UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();
            ExitUtils.disableSystemExit();
            Thread.setDefaultUncaughtExceptionHandler(handler);
            isDisabled = true;
        }
    }
}
