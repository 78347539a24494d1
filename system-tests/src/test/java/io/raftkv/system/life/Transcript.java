package io.raftkv.system.life;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** The steps of one life, with the messages of its nodes. Threads: any. */
final class Transcript {
    private final long startNanos = System.nanoTime();
    private final StringBuilder all = new StringBuilder();
    private final List<String> messagesOfStep = new ArrayList<>();

    /** Begins a step. Earlier messages excuse no later difference. */
    synchronized void step(String name) {
        messagesOfStep.clear();
        note("== " + name);
    }

    synchronized void note(String text) {
        all.append("%6d %s%n"
                .formatted(Duration.ofNanos(System.nanoTime() - startNanos).toMillis(), text));
    }

    synchronized void message(String source, String text) {
        messagesOfStep.add(text);
        note("   " + source + ": " + text);
    }

    synchronized boolean stepHasMessage(Pattern pattern) {
        return messagesOfStep.stream().anyMatch(pattern.asPredicate());
    }

    @Override
    public synchronized String toString() {
        return all.toString();
    }
}
