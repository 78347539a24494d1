package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Xxh3;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One XADD: reads the arguments, adds the entry unless its producer repeats it, and trims the stream.
 *
 * <p>Threads: one.
 */
final class StreamAddition {

    /** The rows of destroyed groups that one command removes. */
    private static final int REMOVED_ROWS = 100;

    private final Args args;
    private final StreamTrim trim = new StreamTrim();
    private final NewId newId;

    /** Alternating names and values. */
    private final List<byte[]> fields;

    private boolean mayCreate = true;

    /** Null without {@code IDMP} and {@code IDMPAUTO}. */
    private byte @Nullable [] producer;

    /** The name that the producer gives to the entry; null if the fields decide. */
    private byte @Nullable [] message;

    StreamAddition(Args args) throws CommandException {
        this.args = args;
        int at = 2;
        while (at < args.count() && !args.is(at, "*")) {
            int next = option(at);
            if (next == at) {
                break;
            }
            at = next;
        }
        newId = at < args.count() ? NewId.of(args.get(at)) : NewId.GENERATED;
        // Redis accepts a whole id only from its master. A live import sends the commands of that master.
        if (producer != null && newId.hasMs && !newId.hasSequence) {
            throw syntax("IDMP/IDMPAUTO can be used only with auto-generated IDs");
        }
        trim.check(false);
        fields = Arrays.asList(args.all()).subList(Math.min(at + 1, args.count()), args.count());
        if (fields.size() < 2 || fields.size() % 2 != 0) {
            throw new CommandException(Errors.wrongArguments("xadd"));
        } else if (newId.hasSequence && newId.id.equals(StreamId.MIN)) {
            throw new CommandException("ERR The ID specified in XADD must be greater than 0-0");
        }
    }

    /** Reads one option. Returns the index behind the option, or {@code at} if there is another argument. */
    private int option(int at) throws CommandException {
        if (args.is(at, "NOMKSTREAM")) {
            mayCreate = false;
            return at + 1;
        }
        int values = !args.has(Feature.REDIS_8) ? 0 : args.is(at, "IDMP") ? 2 : args.is(at, "IDMPAUTO") ? 1 : 0;
        if (values == 0 || at + values >= args.count()) {
            return trim.read(args, at);
        } else if (producer != null) {
            throw syntax("IDMP/IDMPAUTO specified multiple times");
        }
        producer = args.get(at + 1);
        message = values == 2 ? args.get(at + 2) : null;
        if (producer.length == 0 || message != null && message.length == 0) {
            throw syntax(args.option(at) + " requires a non-empty " + (producer.length == 0 ? "producer" : "idempotent")
                    + " ID");
        }
        return at + values + 1;
    }

    private static CommandException syntax(String mistake) {
        return new CommandException(Errors.SYNTAX + ", " + mistake);
    }

    RespValue run(Tx tx) throws CommandException {
        Key key = args.key(1);
        StreamEntries stream = StreamEntries.edit(tx, key);
        if (stream == null && !mayCreate) {
            return RespValue.nil();
        }
        byte[] name = producer != null && message == null ? hashOfFields(tx) : message;
        if (stream != null && producer != null && name != null && !newId.hasMs) {
            Producers producers = new Producers(stream, tx.timeMs());
            StreamId known = producers.find(producer, name);
            if (known != null) {
                producers.countRepeated();
                return RespValue.bulk(known.bytes());
            }
        }
        StreamId id = newId.after(stream == null ? StreamId.MIN : stream.lastId(), tx.timeMs());
        if (stream == null) {
            stream = StreamEntries.create(tx, key);
        }
        StreamTrim.Removal removal = trim.prepare(tx, stream, id);
        stream.add(id, fields);
        removal.task().run();
        StreamGroup.removeDestroyed(stream, REMOVED_ROWS);
        if (stream.hasProducers()) {
            new Producers(stream, tx.timeMs()).removeExpired();
        }
        if (producer != null && name != null) {
            new Producers(stream, tx.timeMs()).add(new Producers.Message(producer, name, id));
        }
        stream.save();
        return RespValue.bulk(id.bytes());
    }

    /** Returns a hash that does not depend on the order of the fields. It is that of Redis, so that imported streams know their messages. */
    private byte[] hashOfFields(View view) {
        long[] sum = new long[2];
        long[] xor = new long[2];
        for (int i = 0; i < fields.size(); i += 2) {
            byte[] name = fields.get(i);
            byte[] value = fields.get(i + 1);
            int length = name.length + Long.BYTES + value.length;
            view.step(1 + length / 1024);
            view.allocate(length);
            long[] hash = Xxh3.hash128(ByteBuffer.allocate(length)
                    .order(ByteOrder.LITTLE_ENDIAN)
                    .put(name)
                    .putLong(name.length)
                    .put(value)
                    .array());
            for (int half = 0; half < 2; half++) {
                sum[half] += hash[half];
                xor[half] ^= hash[half];
            }
        }
        return ByteBuffer.allocate(2 * Long.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(sum[0] ^ Long.rotateLeft(xor[1], 1))
                .putLong(sum[1] ^ Long.rotateLeft(xor[0], 1))
                .array();
    }

    /** The id that XADD asks for: {@code ms-sequence}, {@code ms-*} for the next sequence, or {@code *} for the present time. */
    private record NewId(StreamId id, boolean hasMs, boolean hasSequence) {
        static final NewId GENERATED = new NewId(StreamId.MIN, false, false);

        static NewId of(byte[] text) throws CommandException {
            if (Args.is(text, "*")) {
                return GENERATED;
            }
            int dash = StreamId.dash(text);
            boolean hasSequence = dash != text.length - 2 || text[dash + 1] != '*';
            return new NewId(StreamId.parse(hasSequence ? text : Arrays.copyOf(text, dash), 0), true, hasSequence);
        }

        /** Returns the id of an entry behind the last one of the stream. */
        StreamId after(StreamId last, long nowMs) throws CommandException {
            if (last.equals(StreamId.MAX)) {
                throw new CommandException(
                        "ERR The stream has exhausted the last possible ID, unable to add more items");
            } else if (!hasMs) {
                StreamId now = new StreamId(nowMs, 0);
                return now.isAfter(last) ? now : last.next();
            }
            StreamId wanted = !hasSequence && id.ms() == last.ms() ? new StreamId(id.ms(), last.sequence() + 1) : id;
            if (!wanted.isAfter(last)) {
                throw new CommandException(
                        "ERR The ID specified in XADD is equal or smaller than the target stream top item");
            }
            return wanted;
        }
    }
}
