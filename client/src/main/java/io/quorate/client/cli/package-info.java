/**
 * The program {@code clusterctl}: reads what was typed and runs that command. The commands stand in the rooms below, those about the
 * program itself here. stdout carries the result and nothing else, stderr progress and errors; a stack trace is never shown. Speaks to
 * agents only through {@code ClusterClient} and writes only what {@code render} made. Start reading at {@link
 * io.quorate.client.cli.ClusterctlMain}, then {@link io.quorate.client.status.StatusCommand}.
 */
@NullMarked
package io.quorate.client.cli;

import org.jspecify.annotations.NullMarked;
