package io.quorate.deploy.harness;

/**
 * A positive response from a server, either to an INSERT or to a query whether it is writable.
 *
 * @param id the ID of the request, unique within its table
 * @param epoch the epoch that the server reported when the client connected
 * @param begun the {@link System#nanoTime} at which the request was sent
 * @param at the time at which the response arrived
 */
public record Answer(long id, long epoch, long begun, long at) {}
