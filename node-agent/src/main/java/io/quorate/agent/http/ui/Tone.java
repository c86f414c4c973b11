package io.quorate.agent.http.ui;

/** How something is coloured. It is always said in words, too. */
enum Tone {
    GOOD,
    WARN,
    BAD,
    UNKNOWN
}
