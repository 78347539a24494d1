package io.raftkv.transfer.mirror;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.rdb.RdbCode;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.rdb.RdbValue;
import io.raftkv.transfer.Inspection;
import io.raftkv.transfer.ServerLink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * Creates one value by ordinary commands, if RESTORE cannot: the value has several parts, or the target does not read its encoding.
 *
 * <p>Threads: one.
 */
final class ValueCommands {
    /** Of the elements in one command, each with some bytes more. A single element may be longer. */
    private static final int COMMAND_BYTES = 64 << 10;

    private static final int ELEMENT_BYTES = 32;

    private final byte[] key;
    private final Abilities abilities;
    private final Sender sender;
    /** The parts of a stream. Its groups come last, but decide which entries are needed. */
    private final List<RdbRecord.Value> streamParts = new ArrayList<>();

    /** Sends a command, see {@link Target#send}. */
    @FunctionalInterface
    interface Sender {
        void send(Object... command) throws IOException;
    }

    /** @param key must not exist */
    ValueCommands(byte[] key, Abilities abilities, Sender sender) {
        this.key = key;
        this.abilities = abilities;
        this.sender = sender;
    }

    /** Adds a whole value, or its next part. */
    void add(RdbRecord.Value part) throws IOException {
        if (RdbCode.isStream(part.payload()[0])) {
            streamParts.add(part);
            if (part.isLast()) {
                new StreamCommands(key, abilities, command -> send(part, command)).create(streamParts);
            }
            return;
        }
        RdbValue value = Inspection.decode(part);
        if (value instanceof RdbValue.Text text) {
            append(part, text.bytes());
        } else if (value instanceof RdbValue.Elements list) {
            sendAll(part, "RPUSH", list.elements(), 1);
        } else if (value instanceof RdbValue.Members set) {
            sendAll(part, "SADD", set.members(), 1);
        } else if (value instanceof RdbValue.Scores scores) {
            List<byte[]> pairs = new ArrayList<>();
            scores.members().forEach(member -> Collections.addAll(pairs, score(member), member.member()));
            sendAll(part, "ZADD", pairs, 2);
        } else if (value instanceof RdbValue.Fields hash) {
            sendAll(part, "HSET", hash.fieldsAndValues(), 2);
            for (int i = 0; i < hash.size(); i++) {
                if (hash.deadlineMs(i) != RdbRecord.NO_DEADLINE) {
                    send(part, "HPEXPIREAT", key, hash.deadlineMs(i), "FIELDS", 1, hash.name(i));
                }
            }
        }
    }

    private void append(RdbRecord.Value part, byte[] text) throws IOException {
        int at = 0;
        do {
            int end = (int) Math.min(text.length, (long) at + abilities.partBytes());
            send(part, "APPEND", key, Arrays.copyOfRange(text, at, end));
            at = end;
        } while (at < text.length);
    }

    private static byte[] score(RdbValue.Scored member) {
        byte[] text = member.text();
        return text != null ? text : word(Double.toString(member.score()).replace("Infinity", "inf"));
    }

    /** @param width the number of words of each element */
    private void sendAll(RdbRecord.Value part, String name, List<byte[]> words, int width) throws IOException {
        for (int at = 0; at < words.size(); ) {
            List<Object> command = new ArrayList<>(List.of(name, key));
            for (long bytes = 0; at < words.size() && (bytes < COMMAND_BYTES || at % width != 0); at++) {
                command.add(words.get(at));
                bytes += words.get(at).length + ELEMENT_BYTES;
            }
            send(part, command.toArray());
        }
    }

    /** Redis closes the connection at an argument that is too long, which would look like a passing failure. */
    private void send(RdbRecord.Value part, Object... command) throws IOException {
        for (Object word : command) {
            if (word instanceof byte[] bytes && bytes.length > abilities.bulkBytes()) {
                throw new Target.Refusal("the key " + ServerLink.shown(part.key()) + " has an element of "
                        + bytes.length + " bytes, and the target accepts " + abilities.bulkBytes()
                        + "; raise its " + abilities.limit());
            }
        }
        sender.send(command);
    }
}
