package io.quorate.client.invocation;

import java.util.Iterator;
import java.util.List;

/** Values that a shell offers for an option; picocli makes an object of a subclass. */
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
