package io.quorate.chaos.report;

import java.util.Locale;

/**
 * Maps times and latencies to the coordinates of the picture.
 *
 * @param duration the length of the run in nanoseconds, which must be positive
 * @param top the upper edge of the area for operations
 */
record Plane(long duration, int top) {
    static final int LEFT = 90;
    static final int WIDTH = 1_100;
    static final int RIGHT = LEFT + WIDTH;
    static final int FIELD = 240;

    /** The latency axis covers 0.1 ms to 100 s. */
    private static final int DECADES = 6;

    private static final double SHORTEST = 1e5;

    double x(long time) {
        return LEFT + (double) WIDTH * Math.min(Math.max(time, 0), duration) / duration;
    }

    int bottom() {
        return top + FIELD;
    }

    /** Returns the vertical position of a latency. Values outside the range are clamped to its edges. */
    double y(long latency) {
        double decades = Math.log10(Math.max((double) latency, SHORTEST) / SHORTEST);
        return bottom() - FIELD * Math.min(decades, DECADES) / DECADES;
    }

    /**
     * Returns the distance between ticks on the time axis in nanoseconds: 1, 2 or 5 times a power of ten, chosen to
     * give about ten ticks.
     */
    long tick() {
        long tick = 1_000_000;
        for (int i = 0; duration / tick > 12; i++) {
            tick = i % 3 == 1 ? tick / 2 * 5 : tick * 2;
        }
        return tick;
    }

    static String number(double value) {
        return String.format(Locale.ROOT, "%.1f", value);
    }
}
