package io.quorate.agent.api.grpc;

/** One step of a switchover, as reported to the operator. */
record Phase(String name, String detail) {}
