package io.raftkv.kvserver.apply;

/**
 * Gives a long write a thread that may wait, and memory. No result depends on it.
 *
 * <p>Threads: the loop of the shard.
 */
public interface LongWork {
    /** Executes all writes on the present thread. */
    LongWork IN_PLACE = new LongWork() {};

    /**
     * A write that has changed nothing yet takes long. {@link #end} follows, unless this method throws.
     *
     * @param name of the command
     * @throws io.raftkv.raft.ApplyElsewhere if the write has to be applied again on another thread
     */
    default void begin(String name) {}

    /**
     * Many short writes follow one another.
     *
     * @throws io.raftkv.raft.ApplyElsewhere as {@link #begin}
     */
    default void leaveHome() {}

    /**
     * The next entry begins. Many short entries take long too, as after a restart.
     *
     * @throws io.raftkv.raft.ApplyElsewhere as {@link #begin}
     */
    default void nextEntry() {}

    /**
     * The long write needs much memory: so many bytes outside the engine. May wait until other shards have ended such writes.
     *
     * @throws io.raftkv.kvserver.engine.NoRoomException if this server has less
     */
    default void reserveMemory(long bytes) {}

    /**
     * The present command is about to decode large arguments, and then has so many bytes in them; 0 after its end.
     *
     * @throws io.raftkv.kvserver.engine.NoRoomException if this server has less
     */
    default void countArguments(long bytes) {}

    /**
     * The compiler of scripts and its new code have so many bytes. Threads: also the one that loads a snapshot.
     *
     * @throws io.raftkv.kvserver.engine.NoRoomException if this server has less
     */
    default void countCompiler(long bytes) {}

    /** The long write has ended, after so many steps, and with at most so much memory. */
    default void end(long steps, long peakBytes) {}
}
