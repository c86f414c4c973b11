package io.quorate.agent.api.http.ui;

/** The severity that determines the color of an item. The page always states it in text too. */
enum PageSeverity {
    GOOD,
    WARN,
    BAD,
    UNKNOWN
}
