package io.raftkv.kvserver.engine;

/**
 * The keys of one database in one shard, as one command of the log changes them. After the first change, {@link TooManyStepsException} is not
 * thrown any more: a command has its whole effect or none. The same holds for {@link LimitException}, except under a savepoint.
 *
 * <p>Threads: the loop of the shard.
 */
public interface Tx extends View {
    /** Sets a string. Replaces a value of any type, and its deadline. Takes ownership of the array. */
    void set(Key key, byte[] value);

    /** Sets a string, and keeps the deadline of the key. Takes ownership of the array. */
    default void update(Key key, byte[] value) {
        long deadlineMs = deadlineMs(key);
        set(key, value);
        if (deadlineMs != NO_DEADLINE) {
            expireAt(key, deadlineMs);
        }
    }

    /**
     * Writes a part of a string and keeps its deadline. The string grows if necessary; a gap is filled with zeros and takes no memory. An
     * absent key becomes a new string.
     *
     * @throws WrongTypeException if the value has another type
     */
    void write(Key key, long offset, byte[] part);

    /**
     * Returns the rows of a value, which the command may change. An absent key becomes a new value.
     *
     * @throws WrongTypeException if the value has another type
     */
    Rows create(Key key, Type type);

    /** Removes a key, in a constant number of steps. Returns whether it existed. */
    boolean remove(Key key);

    /** Sets the deadline of a key that exists; {@link #NO_DEADLINE} removes it. */
    void expireAt(Key key, long deadlineMs);

    /** Moves a value with its deadline to another key, whose value is replaced. Takes a constant number of steps. */
    void rename(Key from, Key to);

    /** Removes all keys of the database, in a constant number of steps. */
    void clear();

    /** Continues the command in another database. */
    void select(int database);

    /**
     * Moves a value with its deadline to another database, where it replaces the value of the same key. Takes a constant number of steps. The
     * command continues in the other database.
     */
    void move(Key key, int database);

    /** Exchanges all keys of this database with those of another one, in a constant number of steps. */
    void swap(int database);
}
