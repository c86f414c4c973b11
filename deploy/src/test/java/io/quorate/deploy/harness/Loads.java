package io.quorate.deploy.harness;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** A group of client workloads that are stopped together. */
public record Loads(List<InsertLoad> all) implements AutoCloseable {
    /** Starts the given number of workloads with the same URL. */
    public static Loads start(String url, int count) throws SQLException {
        Loads loads = new Loads(new ArrayList<>());
        for (int i = 0; i < count; i++) {
            loads.all.add(InsertLoad.start(url));
        }
        return loads;
    }

    /** Returns all workloads, preceded by the given one. */
    public List<InsertLoad> with(InsertLoad first) {
        List<InsertLoad> list = new ArrayList<>(List.of(first));
        list.addAll(all);
        return list;
    }

    /** Returns the acknowledged rows that were sent after the given {@link System#nanoTime}. */
    public List<Answer> begunAfter(long moment) {
        return all.stream()
                .flatMap(load -> load.acknowledgements().begunAfter(moment).stream())
                .toList();
    }

    @Override
    public void close() {
        all.forEach(InsertLoad::close);
    }
}
