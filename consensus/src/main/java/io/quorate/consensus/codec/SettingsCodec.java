package io.quorate.consensus.codec;

import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.proto.v1.Parameter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Converts the cluster-wide PostgreSQL configuration to and from protobuf. This class is stateless. */
public final class SettingsCodec {
    private SettingsCodec() {}

    public static io.quorate.proto.v1.SettingsVersion toProto(SettingsVersion version) {
        io.quorate.proto.v1.SettingsVersion.Builder message = io.quorate.proto.v1.SettingsVersion.newBuilder()
                .setNumber(version.number())
                .addAllHbaLines(version.settings().hbaLines())
                .addAllIdentLines(version.settings().identLines())
                .setRequestedBy(version.requestedBy())
                .setChangedAtMs(version.changedAtMs());
        version.settings()
                .slots()
                .forEach(slot -> message.addSlots(io.quorate.proto.v1.PermanentSlot.newBuilder()
                        .setName(slot.name())
                        .setDatabase(slot.database())
                        .setPlugin(slot.plugin())));
        version.settings()
                .parameters()
                .forEach((name, value) -> message.addParameters(
                        Parameter.newBuilder().setName(name).setValue(value)));
        return message.build();
    }

    /**
     * Converts a settings version from protobuf.
     *
     * @throws CodecException if {@link PostgresSettings} rejects the content, or a parameter appears more than once
     */
    public static SettingsVersion fromProto(io.quorate.proto.v1.SettingsVersion message) throws CodecException {
        long number = Fields.atLeast(1, "settings version number", message.getNumber());
        PostgresSettings settings = settings(
                message.getParametersList(),
                message.getHbaLinesList(),
                message.getIdentLinesList(),
                message.getSlotsList());
        return new SettingsVersion(number, settings, message.getRequestedBy(), message.getChangedAtMs());
    }

    /**
     * Builds the cluster-wide PostgreSQL configuration from protobuf fields.
     *
     * @throws CodecException in the same cases as {@link #fromProto}
     */
    public static PostgresSettings settings(
            List<Parameter> parameters,
            List<String> hbaLines,
            List<String> identLines,
            List<io.quorate.proto.v1.PermanentSlot> slots)
            throws CodecException {
        Map<String, String> byName = new TreeMap<>();
        for (Parameter parameter : parameters) {
            if (byName.put(parameter.getName(), parameter.getValue()) != null) {
                throw new CodecException(
                        "parameter " + parameter.getName() + " appears more than once in the settings");
            }
        }
        return Fields.checked(
                "settings",
                () -> new PostgresSettings(byName, hbaLines, identLines)
                        .withSlots(slots.stream()
                                .map(slot -> new PermanentSlot(slot.getName(), slot.getDatabase(), slot.getPlugin()))
                                .toList()));
    }
}
