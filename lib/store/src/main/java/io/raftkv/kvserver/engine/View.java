package io.raftkv.kvserver.engine;

import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one database in one shard, as one command reads them.
 *
 * <p>A key is absent from the moment of its deadline on, whether or not its memory is already free.
 *
 * <p>A command counts its steps: the rows that it touches and the KiB that it copies. {@link TooManyStepsException} ends a command that
 * takes too many, so that other clients are served meanwhile.
 *
 * <p>Threads: the loop of the shard; a view of a frozen state belongs to the thread that reads this state.
 */
public interface View {
    /** The deadline of a key that never expires. */
    long NO_DEADLINE = Long.MAX_VALUE;

    /** A command that works through a string reads so many bytes at once. They do not count as its memory. */
    int PIECE_BYTES = 64 * 1024;

    /** The most keys of one {@link #lookAhead}. */
    int KEYS_AHEAD = 32;

    /** Returns the number of this database. */
    int database();

    /** Returns the cluster time of the command, in ms since 1970. */
    long timeMs();

    /** Returns whether a deadline has passed. The reply to a read then waits until the log has reached it, as for a key. */
    default boolean hasPassed(long deadlineMs) {
        return deadlineMs <= timeMs();
    }

    /** Returns the type of a value, or null if the key is absent. */
    @Nullable
    Type type(Key key);

    default boolean contains(Key key) {
        return type(key) != null;
    }

    /** Returns the cluster time at which a key expires, or {@link #NO_DEADLINE}, also if the key is absent. */
    long deadlineMs(Key key);

    /** Returns when the fields of a hash expire, also if all have, and the key is not removed yet. Counts no step. */
    default FieldTimes fieldTimes(Key key) {
        return FieldTimes.NONE;
    }

    /** Returns the log index of the last change of a key, or 0 if the key is absent. */
    long version(Key key);

    /**
     * Returns the logical bytes of a key and its value, or 0 if the key is absent. The number is equal on all replicas. It is at least
     * the sum of the bytes of all rows, with their keys.
     */
    long bytes(Key key);

    /**
     * Returns a string, or null if the key is absent. The caller owns the array.
     *
     * @throws WrongTypeException if the value has another type
     */
    byte @Nullable [] get(Key key);

    /**
     * Returns the length of a string, or 0 if the key is absent.
     *
     * @throws WrongTypeException if the value has another type
     */
    long length(Key key);

    /**
     * Returns the bytes {@code [from, to)} of a string that has them.
     *
     * @throws WrongTypeException if the value has another type
     */
    byte[] get(Key key, long from, long to);

    /** Like {@link #get(Key, long, long)}, with the same steps but without a copy. Visits the bytes in their order, in parts that are not empty. */
    default void visit(Key key, long from, long to, PartVisitor visitor) {
        byte[] part = get(key, from, to);
        if (part.length > 0) {
            visitor.visit(from, part, 0, part.length);
        }
    }

    /** Receives the parts of a string. */
    @FunctionalInterface
    interface PartVisitor {
        /**
         * Receives the bytes {@code [at, at + length)} of an array. Must not change or keep the array, or use the view.
         *
         * @param offset of the first byte in the string
         */
        void visit(long offset, byte[] array, int at, int length);
    }

    /**
     * Returns the rows of a value, or null if the key is absent.
     *
     * @throws WrongTypeException if the value has another type
     */
    @Nullable
    Rows rows(Key key, Type type);

    /** Returns the number of keys, with expired keys that were not removed yet. */
    long size();

    /** Returns the key with this rank in scan order, or null if the key has expired. {@code 0 <= rank < size()}. */
    @Nullable
    Key keyAt(long rank);

    /** Returns the number of keys that have a deadline, or a field with one. */
    default long dueCount() {
        return 0;
    }

    /** Returns the key with this rank among those, in the order of their next deadlines. It may have expired. */
    default Key dueKeyAt(long rank) {
        throw new IndexOutOfBoundsException("no key has a deadline");
    }

    /** Returns what this server knows about the uses of keys; null in the log, where all replicas must agree. */
    default KeyUsage.@Nullable Source usageSource() {
        return null;
    }

    /** Notes the use of a key that exists, for eviction. Reading or changing its value does so too. */
    default void use(Key key) {}

    /**
     * Visits the keys of positions {@code [from, to)} in order, and stops before a position once {@code maxKeys} were looked at. All keys
     * of one position are visited together. The visitor must not change the database.
     *
     * @return the position to continue with, or {@code to} if nothing is left before it
     */
    long scan(long from, long to, int maxKeys, Consumer<Key> visitor);

    /** Returns the number of keys of positions {@code [from, to)}, with expired keys that were not removed yet. */
    long count(long from, long to);

    /** Returns how often keys were looked for until now, for statistics. Not for commands: the number differs between replicas. */
    default long lookups() {
        return 0;
    }

    /** Returns how many of the {@link #lookups} have found the key. */
    default long hits() {
        return 0;
    }

    /**
     * Counts further steps. Call it before the first change of a command whose number of changes does not depend on its arguments alone.
     *
     * @throws TooManyStepsException if the command would take more steps than allowed
     */
    void step(long more);

    /**
     * Counts memory that the command is about to take, besides the rows that it reads. Call it before the first change.
     *
     * @throws LimitException if the write would need more memory than allowed
     */
    default void allocate(long bytes) {
        allocate(bytes, 0);
    }

    /** Like {@link #allocate(long)}, for memory with {@code contentBytes} of stored data. A reply with these needs further copies. */
    default void allocate(long bytes, long contentBytes) {}

    /**
     * Limits what each read outside the log keeps. A read begins now, and at {@link #beginLookups}.
     *
     * @param atLimit receives the needed bytes before the read takes them; returns a higher limit, or ends the read by an exception
     */
    default void limitMemory(long bytes, LongUnaryOperator atLimit) {}

    /** The command keeps the rows that it reads without an object for each. This counts for {@link #limitMemory} only. */
    default void packRows() {}

    /** The command drops most rows that it reads from now on. They do not count as its memory, and it calls {@link #allocate} for the rest. */
    default void keepNoRows() {}

    /** Returns whether {@link #allocate} still guards the memory: before the first change, and in a transaction or a script. */
    default boolean isGuarded() {
        return false;
    }

    /**
     * Announces the next keys by their {@linkplain Key#position positions}, so that their memory is loaded together. It changes
     * no result, and counts no steps.
     */
    default void lookAhead(long[] positions, int count) {}

    /** Lets {@link #lookups} count the key of the last call again, because another command asks for it. */
    default void beginLookups() {}
}
