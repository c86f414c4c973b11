package io.quorate.agent.api.grpc;

/** The checks that answer a {@code CheckNode} request, and that precede a requested or scheduled operation. */
public record NodeChecks(CheckCalls calls, FitnessRecheck fitness, LossCheck losses) {}
