package io.quorate.client;

import io.quorate.proto.v1.ArchiverFigures;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.DiskFigures;
import io.quorate.proto.v1.ProtectionFigures;
import io.quorate.proto.v1.RaftFigures;
import io.quorate.proto.v1.ServerFigures;
import io.quorate.proto.v1.SlotFigures;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Provides the host information that the agents of {@link Statuses#healthy} report. Tests specify only what differs.
 */
public final class NodeAnswers {
    private static final long TOTAL = 100L << 30;

    private NodeAnswers() {}

    /** Returns the answers of all three nodes, keyed by node name. */
    public static SortedMap<String, NodeAnswer> healthy() {
        SortedMap<String, NodeAnswer> answers = new TreeMap<>();
        for (String node : new String[] {"n1", "n2", "n3"}) {
            answers.put(node, answered(reply(node)));
        }
        return answers;
    }

    public static NodeAnswer answered(CheckNodeReply.Builder reply) {
        return new NodeAnswer(new Outcome.Done<>(reply.build()), 0, 1);
    }

    /** Returns the reply of a healthy node. The primary n1 has a replication slot for each standby. */
    public static CheckNodeReply.Builder reply(String node) {
        ServerFigures.Builder server = ServerFigures.newBuilder()
                .setArchiver(ArchiverFigures.newBuilder().setEnabled(node.equals("n1")));
        if (node.equals("n1")) {
            server.addSlots(slot("quorate_n2")).addSlots(slot("quorate_n3"));
        }
        return CheckNodeReply.newBuilder()
                .setNode(node)
                .setClockMs(1_700_000_000_000L)
                .setRaft(RaftFigures.newBuilder().setLeader("n2").setTerm(7).setAppliedIndex(2_000))
                .setGuards(2)
                .setCloneShortage("")
                .setProtection(ProtectionFigures.newBuilder()
                        .setMethod("cgroup")
                        .setProcesses(12)
                        .setStopTimeMs(10))
                .addDisks(disk("data", 43))
                .addDisks(disk("wal", 43))
                .addDisks(disk("state", 60))
                .addDisks(disk("raft", 60).setLeastBytes(64L << 20))
                .setServer(server);
    }

    public static SlotFigures.Builder slot(String name) {
        return SlotFigures.newBuilder().setName(name).setActive(true).setRetainedBytes(0);
    }

    public static DiskFigures.Builder disk(String use, int percentFree) {
        return DiskFigures.newBuilder()
                .setUse(use)
                .setPath("/var/lib/quorate/" + use)
                .setTotalBytes(TOTAL)
                .setFreeBytes(TOTAL / 100 * percentFree + 1);
    }

    /** Returns the reply of a witness, which has neither guards nor a server. */
    public static CheckNodeReply.Builder witness(String node) {
        return reply(node)
                .setWitness(true)
                .clearGuards()
                .clearServer()
                .removeDisks(1)
                .removeDisks(0);
    }
}
