package io.quorate.agent.postgres.standbyupgrade;

import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/**
 * Describes the data to which a standby image applies.
 *
 * @param before the system identifier of the old data
 * @param after the system identifier of the new data
 * @param checkpoint the old primary's shutdown checkpoint, at which the standby's replay must have ended
 * @param tablespaces the old OID of each linked tablespace by its new OID; pg_upgrade 14 does not preserve them
 */
record ImageHeader(long before, long after, WalPosition checkpoint, Map<String, String> tablespaces) {
    void write(DataOutputStream out) throws IOException {
        out.writeUTF(ImageFormat.MAGIC);
        out.writeLong(before);
        out.writeLong(after);
        out.writeLong(checkpoint.timeline().number());
        out.writeLong(checkpoint.lsn().value());
        out.writeShort(tablespaces.size());
        for (Map.Entry<String, String> tablespace : tablespaces.entrySet()) {
            out.writeUTF(tablespace.getKey());
            out.writeUTF(tablespace.getValue());
        }
    }

    static ImageHeader read(DataInputStream in) throws IOException {
        String magic = in.readUTF();
        if (!magic.equals(ImageFormat.MAGIC)) {
            throw ImageFormat.invalid("format", magic, "\"" + ImageFormat.MAGIC + "\"");
        }
        long before = in.readLong();
        long after = in.readLong();
        long timeline = in.readLong();
        if (timeline < 1 || timeline > 0xFFFF_FFFFL) {
            throw ImageFormat.invalid("timeline", timeline, "a positive 32-bit integer");
        }
        WalPosition checkpoint = new WalPosition(new Timeline(timeline), new Lsn(in.readLong()));
        Map<String, String> tablespaces = new TreeMap<>();
        for (int left = in.readUnsignedShort(); left > 0; left--) {
            tablespaces.put(readOid(in), readOid(in));
        }
        return new ImageHeader(before, after, checkpoint, tablespaces);
    }

    private static String readOid(DataInputStream in) throws IOException {
        String oid = in.readUTF();
        if (!oid.matches("[0-9]{1,10}")) {
            throw ImageFormat.invalid("tablespace", oid, "an OID");
        }
        return oid;
    }
}
