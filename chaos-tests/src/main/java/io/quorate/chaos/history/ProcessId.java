package io.quorate.chaos.history;

/**
 * Identifies one strictly sequential client, or the nemesis.
 *
 * @param number 0 or more for a client
 */
public record ProcessId(int number) {
    /** The process that injects faults. Its operations may overlap. */
    public static final ProcessId NEMESIS = new ProcessId(-1);

    public ProcessId {
        if (number < -1) {
            throw new IllegalArgumentException("invalid process number " + number + ": expected 0 or more");
        }
    }

    public boolean isNemesis() {
        return number == NEMESIS.number;
    }

    @Override
    public String toString() {
        return isNemesis() ? "nemesis" : Integer.toString(number);
    }
}
