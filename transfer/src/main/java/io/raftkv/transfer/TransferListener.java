package io.raftkv.transfer;

/**
 * Receives the reports of work that moves data, as lines for an operator.
 *
 * <p>Threads: any, also several at once.
 */
public interface TransferListener {
    /** Receives a line of the outcome. */
    void result(String line);

    /** Receives a warning, or a note about a step. */
    void message(String line);

    /** Begins the report of a long step. */
    Progress progress();

    /** The state of one step. One thread uses it. */
    interface Progress extends AutoCloseable {
        /** Replaces the previous state. */
        void show(String state);

        /** Announces that a message or a result follows. Further states may come afterwards. */
        void end();

        @Override
        default void close() {
            end();
        }
    }
}
