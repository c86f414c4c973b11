/**
 * The web page at {@code /ui}: one file for the browser, and the JSON documents that it requests. All evaluation
 * happens here, and the browser only lays out the results.
 *
 * <p>The page has no login. It therefore has no access to anything that changes state, and free-form text from nodes
 * passes through {@link io.quorate.agent.api.http.ui.Redactor}. Start reading at {@link io.quorate.agent.api.http.ui.Page}.
 */
@NullMarked
package io.quorate.agent.api.http.ui;

import org.jspecify.annotations.NullMarked;
