package io.quorate.client.invocation;

import java.util.Iterator;
import java.util.List;

/** The values that shell completion offers for an option. picocli instantiates a subclass. */
public abstract class Candidates implements Iterable<String> {
    private final List<String> values;

    protected Candidates(List<String> values) {
        this.values = List.copyOf(values);
    }

    @Override
    public Iterator<String> iterator() {
        return values.iterator();
    }
}
