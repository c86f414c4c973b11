package io.quorate.common;

import java.util.Set;

/** Defines how clusterctl on a node calls the API through the Unix socket of the local agent. */
public final class LocalApi {
    /** The name of the node's client certificate file, whose permissions a caller on the socket gets. */
    public static final String CERTIFICATE_FILE = "operator.pem";

    /** The name of the socket, which is in the same directory as {@link #CERTIFICATE_FILE}. */
    public static final String SOCKET_FILE = "operator.socket";

    /** The file in the state directory, which contains that directory, with a host name and its last addresses on each line. */
    public static final String ADDRESSES_FILE = "known-addresses";

    /** The request header with the API address of the agent that must answer. */
    public static final String TARGET_HEADER = "quorate-target";

    /** The response header that is present if an agent other than the local one has answered. */
    public static final String FORWARDED_HEADER = "quorate-forwarded";

    /**
     * The methods that the local agent forwards to other agents. It uses its node certificate for that, so these must
     * be read-only methods that give every role the same response. A client may repeat them.
     */
    public static final Set<String> QUERIES = Set.of(
            "quorate.v1.ClusterService/GetStatus",
            "quorate.v1.ClusterService/GetHistory",
            "quorate.v1.ClusterService/GetDecisions",
            "quorate.v1.ClusterService/ExplainNode",
            "quorate.v1.ClusterService/ExplainLoss",
            "quorate.v1.ClusterService/GetSettings",
            "quorate.v1.ClusterService/GetPolicyHistory",
            "quorate.v1.ClusterService/GetVersion",
            "quorate.v1.ClusterService/CheckNode");

    private LocalApi() {}
}
