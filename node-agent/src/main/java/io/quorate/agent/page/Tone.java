package io.quorate.agent.page;

/** How something is coloured. It is always said in words, too. */
enum Tone {
    GOOD,
    WARN,
    BAD,
    UNKNOWN
}
