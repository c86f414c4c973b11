package io.quorate.client;

import io.quorate.proto.v1.Parameter;
import io.quorate.proto.v1.PermanentSlot;
import io.quorate.proto.v1.SettingsHistory;
import io.quorate.proto.v1.SettingsVersion;
import io.quorate.proto.v1.StatusSource;

/** Provides the cluster-wide PostgreSQL parameters of a cluster in which they were changed twice. */
public final class SettingsVersions {
    private SettingsVersions() {}

    public static SettingsVersion first() {
        return SettingsVersion.newBuilder()
                .setNumber(1)
                .addParameters(Parameter.newBuilder().setName("work_mem").setValue("16MB"))
                .setRequestedBy("anna@ops")
                .setChangedAtMs(1_700_000_000_000L)
                .build();
    }

    public static SettingsVersion second() {
        return SettingsVersion.newBuilder()
                .setNumber(2)
                .addParameters(Parameter.newBuilder().setName("max_connections").setValue("200"))
                .addParameters(Parameter.newBuilder().setName("work_mem").setValue("64MB"))
                .addHbaLines("host all report 10.0.0.0/8 scram-sha-256")
                .addIdentLines("staff anna@EXAMPLE.COM anna")
                .addSlots(PermanentSlot.newBuilder()
                        .setName("changes")
                        .setDatabase("app")
                        .setPlugin("pgoutput"))
                .setRequestedBy("bert@ops")
                .setChangedAtMs(1_700_000_060_000L)
                .build();
    }

    public static SettingsHistory history() {
        return SettingsHistory.newBuilder()
                .setCluster("demo")
                .addVersions(first())
                .addVersions(second())
                .setSource(StatusSource.STATUS_SOURCE_QUORUM)
                .build();
    }
}
