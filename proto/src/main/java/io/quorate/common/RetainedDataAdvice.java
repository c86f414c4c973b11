package io.quorate.common;

/**
 * The primary's refusal to return to data that another node has retained. Only that node knows whether the data still
 * exists, so the client recognizes this text, which released agents use too, and prefers that node's answer.
 */
public final class RetainedDataAdvice {
    private static final String START = "the retained data is on ";

    private RetainedDataAdvice() {}

    public static String switchOverTo(String node) {
        return START + node + ": run 'clusterctl switchover --to " + node + "' first";
    }

    public static boolean isIn(String refusal) {
        return refusal.contains(START);
    }
}
