package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Tx;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the last messages of each producer of a stream, so that XADD adds a repeated message only once. The rows follow those of {@link
 * StreamEntries}:
 *
 * <pre>
 * 7 | 0                                      → seconds | messages of each producer | added messages | repeated messages
 * 7 | 1 | text: producer | message           → id
 * 7 | 2 | text: producer | id | message      → nothing
 * 7 | 3 | id | text: producer | message      → nothing
 * </pre>
 *
 * <p>A message counts from the time in its id on, for the seconds of the stream. Later commands remove its rows.
 *
 * <p>Threads: as {@link Rows}.
 */
final class Producers {

    private static final int SETTINGS = 0;
    private static final int BY_NAME = 1;
    private static final int BY_PRODUCER = 2;
    private static final int BY_ID = 3;
    private static final int ROWS_PER_MESSAGE = 3;

    /** The expired messages that one command removes. */
    private static final int REMOVED_AT_ONCE = 10;

    private static final byte[] NOTHING = {};

    /**
     * What a stream stores besides the messages.
     *
     * @param seconds for how long a message is remembered
     * @param most the number of messages that are remembered for each producer
     */
    record State(long seconds, long most, long added, long repeated) {
        /** As in Redis. */
        static final State DEFAULT = new State(100, 100, 0, 0);
    }

    /** The name that a producer has given to an entry. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Message(byte[] producer, byte[] name, StreamId id) {}

    private final StreamEntries stream;
    private final Rows rows;
    private final long nowMs;
    private State state = State.DEFAULT;

    Producers(StreamEntries stream, long nowMs) {
        this.stream = stream;
        this.rows = stream.rows();
        this.nowMs = nowMs;
        byte[] stored = stream.hasProducers() ? rows.get(row(SETTINGS).toBytes()) : null;
        if (stored != null) {
            RowReader in = new RowReader(stored);
            state = new State(in.number(), in.number(), in.number(), in.number());
        }
    }

    private static RowWriter row(int part) {
        return new RowWriter().number(StreamEntries.PRODUCERS).number(part);
    }

    private static byte[] byName(byte[] producer, byte[] name) {
        return row(BY_NAME).text(producer).rest(name).toBytes();
    }

    private static byte[] byProducer(byte[] producer, StreamId id, byte[] name) {
        return row(BY_PRODUCER).text(producer).id(id).rest(name).toBytes();
    }

    private static byte[] byId(Message message) {
        return row(BY_ID)
                .id(message.id)
                .text(message.producer)
                .rest(message.name)
                .toBytes();
    }

    State state() {
        return state;
    }

    void save(State newState) {
        state = newState;
        stream.allowProducers();
        rows.put(
                row(SETTINGS).toBytes(),
                new RowWriter()
                        .number(state.seconds)
                        .number(state.most)
                        .number(state.added)
                        .number(state.repeated)
                        .toBytes());
    }

    /** Returns the lowest id of a message that has not expired. */
    private StreamId oldest() {
        return new StreamId(Math.max(0, nowMs - state.seconds * 1_000 + 1), 0);
    }

    /** Returns the id of a message, or null if the message is not known any more. */
    @Nullable
    StreamId find(byte[] producer, byte[] name) {
        StreamId id = stored(producer, name);
        return id == null || oldest().isAfter(id) ? null : id;
    }

    private @Nullable StreamId stored(byte[] producer, byte[] name) {
        byte[] id = rows.get(byName(producer, name));
        return id == null ? null : new RowReader(id).id();
    }

    void countRepeated() {
        save(new State(state.seconds, state.most, state.added, state.repeated + 1));
    }

    /** Remembers a message. If its producer has too many then, the oldest one is dropped. */
    void add(Message message) {
        save(new State(state.seconds, state.most, state.added + 1, state.repeated));
        StreamId old = stored(message.producer, message.name);
        if (old != null) {
            remove(new Message(message.producer, message.name, old));
        }
        rows.put(
                byName(message.producer, message.name),
                new RowWriter().id(message.id).toBytes());
        rows.put(byProducer(message.producer, message.id, message.name), NOTHING);
        rows.put(byId(message), NOTHING);
        long first = rows.rank(byProducer(message.producer, StreamId.MIN, NOTHING));
        if (endOf(message.producer) - first > state.most) {
            remove(ofProducerAt(first));
        }
    }

    /** Returns the rank behind the messages of a producer. */
    private long endOf(byte[] producer) {
        byte[] last = row(BY_PRODUCER).text(producer).toBytes();
        int at = last.length - 1;
        while (last[at] == (byte) 0xff) { // Ends at the number of the part, at the latest.
            at--;
        }
        last[at]++;
        return rows.rank(Arrays.copyOf(last, at + 1));
    }

    private RowReader keyAt(long rank) {
        Rows.Cursor at = rows.at(rank);
        at.next();
        return new RowReader(at.row(), 2);
    }

    private Message ofProducerAt(long rank) {
        RowReader in = keyAt(rank);
        byte[] producer = in.text();
        StreamId id = in.id();
        return new Message(producer, in.rest(), id);
    }

    private void remove(Message message) {
        rows.remove(byName(message.producer, message.name));
        rows.remove(byProducer(message.producer, message.id, message.name));
        rows.remove(byId(message));
    }

    /** Removes some messages that have expired. */
    void removeExpired() {
        long first = rows.rank(row(BY_ID).toBytes());
        long expired = rows.rank(row(BY_ID).id(oldest()).toBytes()) - first;
        for (long i = Math.min(expired, REMOVED_AT_ONCE); i > 0; i--) {
            RowReader in = keyAt(rows.rank(row(BY_ID).toBytes()));
            StreamId id = in.id();
            remove(new Message(in.text(), in.rest(), id));
        }
    }

    /** Forgets all messages. This must be the first change of the command. */
    void clear(Tx tx) {
        long first = rows.rank(row(BY_NAME).toBytes());
        long count = ROWS_PER_MESSAGE * (rows.rank(row(BY_PRODUCER).toBytes()) - first);
        tx.step(count);
        for (long i = 0; i < count; i++) {
            rows.removeAt(first);
        }
    }

    /** Returns the messages that have not expired, by producer, the oldest first. */
    List<Message> messages() {
        List<Message> messages = new ArrayList<>();
        long end = rows.rank(row(BY_ID).toBytes());
        for (long rank = rows.rank(row(BY_PRODUCER).toBytes()); rank < end; rank++) {
            Message message = ofProducerAt(rank);
            if (!oldest().isAfter(message.id)) {
                messages.add(message);
            }
        }
        return messages;
    }

    /** Returns the number of messages that have not expired. */
    long messageCount() {
        return rows.rank(row(BY_ID + 1).toBytes())
                - rows.rank(row(BY_ID).id(oldest()).toBytes());
    }

    /** Returns the number of producers with such messages. */
    long producerCount() {
        long count = 0;
        long end = rows.rank(row(BY_ID).toBytes());
        for (long rank = rows.rank(row(BY_PRODUCER).toBytes()); rank < end; ) {
            rank = endOf(ofProducerAt(rank).producer);
            count += oldest().isAfter(ofProducerAt(rank - 1).id) ? 0 : 1;
        }
        return count;
    }
}
