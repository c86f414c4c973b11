package io.quorate.deploy.replication;

import io.debezium.embedded.Connect;
import io.debezium.engine.ChangeEvent;
import io.debezium.engine.DebeziumEngine;
import io.quorate.deploy.harness.ManualPage;
import io.quorate.deploy.harness.Subscriber;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Debezium's embedded engine with the properties from the manual. It records the IDs of the inserted rows. The engine is
 * started once, so it must reconnect by itself.
 */
final class DebeziumConsumer implements AutoCloseable {
    private final Set<Long> ids = ConcurrentHashMap.newKeySet();
    private final AtomicInteger duplicates = new AtomicInteger();
    private final DebeziumEngine<ChangeEvent<SourceRecord, SourceRecord>> engine;

    /** The reason why the engine has stopped, or null while it runs. */
    private volatile @Nullable AssertionError end;

    /**
     * Starts the engine.
     *
     * @param port HAProxy's port for the primary
     * @param folder the directory for the offsets
     */
    DebeziumConsumer(int port, Path folder) throws IOException {
        String text = String.join(
                        "\n", new ManualPage("connect/logical-replication.md", "properties").take("Set up Debezium"))
                .replace("/var/lib/debezium", folder.toString())
                .replace("database.port=5000", "database.port=" + port);
        Properties properties = new Properties();
        properties.load(new StringReader(text));
        engine = DebeziumEngine.create(Connect.class)
                .using(properties)
                .using((success, message, error) -> end = new AssertionError("Debezium has stopped: " + message, error))
                .notifying(event -> receive(event.value()))
                .build();
        Thread thread = new Thread(engine, "debezium");
        thread.setDaemon(true);
        thread.start();
    }

    private void receive(SourceRecord event) {
        if (event.topic().endsWith("." + Subscriber.TABLE)
                && !ids.add(((Struct) event.value()).getStruct("after").getInt64("id"))) {
            duplicates.incrementAndGet();
        }
    }

    /** Returns the IDs that were received so far. Fails if the engine has given up. */
    Set<Long> ids() {
        AssertionError failure = end;
        if (failure != null) {
            throw failure;
        }
        return Set.copyOf(ids);
    }

    String describe() {
        return "Debezium has " + ids().size() + " rows and received " + duplicates + " duplicates";
    }

    @Override
    public void close() throws IOException {
        if (end == null) {
            engine.close();
        }
    }
}
