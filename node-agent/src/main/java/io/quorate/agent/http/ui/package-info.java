/**
 * The page at {@code /ui}: one file for the browser, and the documents that it asks for. All that it says is judged here; the browser
 * only lays it out.
 *
 * <p>Nobody logs in there. So it knows nothing that acts, and what a node says in free words goes through
 * {@link io.quorate.agent.http.ui.Redactor}. Start reading at {@link io.quorate.agent.http.ui.Page}.
 */
@NullMarked
package io.quorate.agent.http.ui;

import org.jspecify.annotations.NullMarked;
