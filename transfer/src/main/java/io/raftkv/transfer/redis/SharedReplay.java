package io.raftkv.transfer.redis;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.redis.Lanes.Lane;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Brings the writes for a shared database into the {@link Lanes} of their hash slots. It divides the writes that may span slots there.
 * They need not be atomic, because no client uses the database before the import ends.
 *
 * <p>Threads: one.
 */
final class SharedReplay {
    /** Redis logs MSETNX only if it has set all keys. */
    private static final Set<String> SETTERS = Set.of("mset", "msetnx");

    private final int database;
    private final ImportMarker marker;
    private final Lanes lanes;
    private final String source;

    /** The offset of the last FLUSHDB that the cluster has executed, or -1; null until it was read. */
    private @Nullable Long clearedAt;

    /** @param source the name of the server */
    SharedReplay(int database, ImportMarker marker, Lanes lanes, String source) {
        this.database = database;
        this.marker = marker;
        this.lanes = lanes;
        this.source = source;
    }

    /** Returns why a shared database cannot execute one of its writes, or null. */
    static @Nullable String refusalOf(StreamCommand command) {
        return AcrossSlots.refusal(Objects.requireNonNull(command.spec()), command.words(), false);
    }

    /** Adds a write with keys that has no {@linkplain #refusalOf refusal}. */
    void add(StreamCommand command, byte[][] words) throws IOException {
        if (command.offset() <= clearedAt()) {
            return;
        }
        CommandSpec spec = Objects.requireNonNull(command.spec());
        if (!AcrossSlots.spansSlots(spec, command.words())) {
            lanes.add(laneOf(command.keys().get(0)), command.offset(), words);
        } else if (SETTERS.contains(command.name())) {
            for (int at = 1; at + 1 < words.length; at += 2) {
                lanes.add(laneOf(words[at]), command.offset(), word("SET"), words[at], words[at + 1]);
            }
        } else if (command.name().equals("msetex")) {
            setEach(command.offset(), words, 2 + 2 * command.keys().size());
        } else if (AcrossSlots.isSeparable(spec)) {
            command.keys().forEach(key -> lanes.add(laneOf(key), command.offset(), words[0], key));
        } else {
            copy(command.offset(), words[1], words[2]);
            if (!command.name().equals("copy")) {
                lanes.add(laneOf(words[1]), command.offset(), word("DEL"), words[1]);
            }
        }
    }

    /** Divides MSETEX, whose options begin at {@code options}. Redis logs it only if its condition was met. */
    private void setEach(long offset, byte[][] words, int options) {
        List<byte[]> expiry = Arrays.stream(words)
                .skip(options)
                .filter(option -> !CommandSpec.lowerCase(option).matches("nx|xx"))
                .toList();
        for (int at = 2; at < options; at += 2) {
            lanes.add(
                    laneOf(words[at]),
                    offset,
                    Stream.concat(Stream.of(word("SET"), words[at], words[at + 1]), expiry.stream())
                            .toArray(byte[][]::new));
        }
    }

    /**
     * Copies a key to another slot. Redis logs RENAMENX and COPY only if they had an effect. No later write is sent before the copy is
     * stored. So if a repeated import finds the source changed, the lane of the target has this offset already.
     */
    private void copy(long offset, byte[] from, byte[] to) throws IOException {
        lanes.flush();
        if (read(word("DUMP"), from) instanceof RespValue.Bulk value) {
            long deadlineMs = Math.max(0, read(word("PEXPIRETIME"), from).asLong());
            lanes.add(
                    laneOf(to),
                    offset,
                    word("RESTORE"),
                    to,
                    word(deadlineMs),
                    value.bytes(),
                    word("ABSTTL"),
                    word("REPLACE"));
            lanes.flush();
        }
    }

    /** Deletes all keys, also those of the lanes. The same transaction stores its offset, so a repeated import skips all earlier writes. */
    void clear(long offset) throws IOException {
        if (offset <= clearedAt()) {
            return;
        }
        lanes.flush();
        byte[] key = Lane.whole(database).key();
        try (ServerLink server = marker.target().cluster().connectPlain()) {
            server.call("SELECT", Integer.toString(database));
            server.call("MULTI");
            server.call("FLUSHDB");
            server.call(word("HSET"), key, word(source), word(offset));
            if (database == marker.database()) {
                server.call(marker.command(ImportMarker.Phase.REPLAYING));
            }
            for (RespValue reply : server.call("EXEC").asList()) {
                server.checked(reply);
            }
        }
        clearedAt = offset;
    }

    private long clearedAt() throws IOException {
        if (clearedAt == null) {
            RespValue stored = read(word("HGET"), Lane.whole(database).key(), word(source));
            clearedAt = stored.isNull() ? -1 : Long.parseLong(stored.asText());
        }
        return clearedAt;
    }

    private RespValue read(byte[]... command) throws IOException {
        RespValue reply = marker.uploader().ask(database, command);
        if (reply.isError()) {
            throw new IOException("the cluster has refused to read " + ServerLink.shown(command[1]) + ": "
                    + reply.errorMessage() + ". The import is NOT complete");
        }
        return reply;
    }

    private Lane laneOf(byte[] key) {
        return new Lane(database, KeySlot.of(key));
    }
}
