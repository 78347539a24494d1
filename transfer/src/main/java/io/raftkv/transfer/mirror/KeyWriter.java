package io.raftkv.transfer.mirror;

import io.raftkv.protocol.KeySlot;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.Checkpoint;
import io.raftkv.transfer.OwnKeys;
import io.raftkv.transfer.PayloadCommands;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.BitSet;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Changes the keys of the target. A key gets its new value in one step, whatever its size is. A refused key keeps its old value.
 *
 * <p>Threads: one.
 */
final class KeyWriter implements ChangeApplier.Keys {
    /** As commands, a payload of this length still fits into the smallest buffer that a target has for a transaction. */
    private static final int TRANSACTION_BYTES = 16 << 10;

    private final Target target;
    private final Marker marker;
    private final int guessedBytes;
    private Abilities abilities;
    /** Null unless the parts of a value are arriving. */
    private @Nullable Partial partial;

    private Checkpoint beforeValues = () -> {};
    private boolean expectsValues;

    /** @param guessedBytes see {@link Abilities#of} */
    KeyWriter(Target target, int guessedBytes) throws IOException {
        this.target = target;
        this.marker = new Marker(target);
        this.guessedBytes = guessedBytes;
        this.abilities = target.abilities(guessedBytes);
    }

    /** Asks the target for its limits again. An operator may have raised them. */
    void refresh() throws IOException {
        abilities = target.abilities(guessedBytes);
        target.selectAgain();
    }

    /** Sets a task that runs before the first write after each {@link #expectValues}. The source has frozen its state by then. */
    void beforeValues(Checkpoint task) {
        beforeValues = task;
    }

    @Override
    public void expectValues() {
        expectsValues = true;
    }

    private Target.Write write(KeyName name) throws IOException {
        if (expectsValues) {
            expectsValues = false;
            beforeValues.pass();
        }
        return target.write(name);
    }

    int partBytes() {
        return abilities.partBytes();
    }

    @Override
    public boolean isQuick(RdbRecord.Value value) {
        return value.isWhole() && (canRestore(value.payload()) || value.payload().length <= TRANSACTION_BYTES);
    }

    @Override
    public void put(int database, RdbRecord.Value value) throws IOException {
        KeyName name = new KeyName(database, value.key());
        Target.Write write = write(name);
        if (marker.is(name)) {
            write.refuse(new Target.Refusal("the cluster has the key " + marker.name()
                    + ", which the mirror needs for itself at the target; delete it"));
        } else if (!isQuick(value)) {
            if (value.isFirst()) {
                abandon();
                partial = new Partial(name, write);
            }
            Objects.requireNonNull(partial).add(value);
        } else if (canRestore(value.payload())) {
            write.send((Object[]) PayloadCommands.restore(value, true));
        } else {
            write.send("MULTI");
            write.send("UNLINK", value.key());
            new ValueCommands(value.key(), abilities, write::send).add(value);
            expire(write, value);
            write.send("EXEC");
        }
    }

    private boolean canRestore(byte[] payload) {
        int version = ByteBuffer.wrap(payload)
                .order(ByteOrder.LITTLE_ENDIAN)
                .getShort(payload.length - Short.BYTES - Long.BYTES);
        return payload.length <= abilities.bulkBytes() && version <= abilities.rdbVersion();
    }

    private static void expire(Target.Write write, RdbRecord.Value value) throws IOException {
        if (value.deadlineMs() != RdbRecord.NO_DEADLINE) {
            write.send("PEXPIREAT", value.key(), value.deadlineMs());
        }
    }

    @Override
    public void delete(KeyName name) throws IOException {
        if (!marker.is(name)) {
            write(name).send("UNLINK", name.bytes());
        }
    }

    /** FLUSHDB would also delete the marker, and the parts of a value. */
    @Override
    public void flush(int database, BitSet slots) throws IOException {
        if (target.usedDatabases().contains(database)) {
            target.scan(database, "*", (number, key) -> {
                KeyName name = new KeyName(number, key);
                if (slots.get(KeySlot.of(key)) && (partial == null || !partial.temporary.equals(name))) {
                    delete(name);
                }
            });
        }
    }

    @Override
    public Map<KeyName, String> takeRefusals() throws IOException {
        return target.takeRefusals();
    }

    @Override
    public void abandon() throws IOException {
        if (partial != null) {
            partial.discard();
            partial = null;
        }
    }

    /** Deletes the parts that an interrupted mirror has left. */
    void cleanUp(Marker.State state) throws IOException {
        Matcher place = Pattern.compile("(\\d+) (\\d+)").matcher(state.get(Marker.PARTIAL));
        if (place.matches() && target.usedDatabases().contains(Integer.valueOf(place.group(1)))) {
            KeyName left = temporary(Integer.parseInt(place.group(1)), Integer.parseInt(place.group(2)));
            target.call(left, "UNLINK", left.bytes());
        }
    }

    private KeyName temporary(int database, int slot) {
        return new KeyName(database, OwnKeys.forMirroredParts(target.site().clusterId(), slot));
    }

    /** Collects a value under a temporary key of the same hash slot. */
    private final class Partial {
        private final KeyName temporary;
        private final Target.Write write;
        private final ValueCommands commands;
        private boolean hasParts;
        /** The last reply to RKV.EXTEND. */
        private long position;

        Partial(KeyName name, Target.Write write) {
            this.temporary = temporary(name.database(), KeySlot.of(name.bytes()));
            this.write = write;
            this.commands = new ValueCommands(temporary.bytes(), abilities, write::send);
        }

        void add(RdbRecord.Value part) throws IOException {
            try {
                if (!write.isRefused()) {
                    store(part);
                }
            } catch (Target.Refusal e) {
                write.refuse(e);
            }
            if (part.isLast()) {
                publish(part);
                partial = null;
            }
            if (write.isRefused()) {
                discard(); // A full target needs the room for other keys.
            }
        }

        private void store(RdbRecord.Value part) throws IOException {
            if (!hasParts) {
                marker.set(Marker.PARTIAL, temporary.database() + " " + KeySlot.of(temporary.bytes()));
                write.send("UNLINK", temporary.bytes());
                hasParts = true;
            }
            if (abilities.isRaftKv()) {
                Object[] extend =
                        PayloadCommands.extend(temporary.bytes(), position, part.payload(), abilities.bulkBytes());
                RespValue reply = write.call(extend);
                position = write.isRefused() ? 0 : reply.asLong();
            } else {
                commands.add(part);
            }
        }

        /** The first call also waits for the parts, so an incomplete value never gets its name. */
        private void publish(RdbRecord.Value last) throws IOException {
            RespValue exists = write.call("EXISTS", temporary.bytes());
            if (write.isRefused()) {
                return;
            } else if (exists.asLong() == 0) {
                write.send("UNLINK", last.key()); // All fields have expired.
                return;
            }
            write.send("MULTI");
            write.send("UNLINK", last.key()); // RENAME would stop the target while it frees the old value.
            write.send("RENAME", temporary.bytes(), last.key());
            write.send("PERSIST", last.key()); // RKV.EXTEND gives the parts a deadline.
            expire(write, last);
            write.call("EXEC");
        }

        void discard() throws IOException {
            if (hasParts) {
                hasParts = false;
                write.send("UNLINK", temporary.bytes());
            }
        }
    }
}
