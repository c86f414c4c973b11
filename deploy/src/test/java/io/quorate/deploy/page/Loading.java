package io.quorate.deploy.page;

/**
 * Scripts that measure the cost of loading the page (W3C Resource Timing). They count the page file and the first
 * response of each kind.
 */
public final class Loading {
    private static final String FIRST = """
            const all = [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')];
            const first = all.filter((entry, place) => all.findIndex(other => other.name === entry.name) === place);
            if (first.length !== 4) throw new Error('loaded are ' + first.map(entry => entry.name));
            """;

    public static final String BYTES = FIRST + "return first.reduce((sum, entry) => sum + entry.transferSize, 0)";
    public static final String MILLIS = FIRST + "return Math.max(...first.map(entry => entry.responseEnd))";

    private Loading() {}
}
