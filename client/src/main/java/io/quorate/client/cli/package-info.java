/**
 * The {@code clusterctl} program, which parses the command line and runs the command. Commands about the program itself
 * are in this package, and the others are in the other packages of the client. stdout carries only the result, and
 * stderr carries progress and errors; a stack trace is never shown. Commands contact agents only through {@code
 * ClusterClient} and print only what the text classes produce. Start reading at {@link
 * io.quorate.client.cli.ClusterctlMain}, then {@link io.quorate.client.status.StatusCommand}.
 */
@NullMarked
package io.quorate.client.cli;

import org.jspecify.annotations.NullMarked;
