package io.raftkv.transfer.mirror;

import io.raftkv.protocol.KeySlot;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.transfer.OwnKeys;
import io.raftkv.transfer.PayloadCommands;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.BitSet;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Changes the keys of the target. A key gets its new value in one step, whatever its size is.
 *
 * <p>Threads: one.
 */
final class KeyWriter implements ChangeApplier.Keys {
    private final Pairing pairing;
    private final Target target;
    private final Marker marker;
    private final Target.Abilities abilities;
    /** Null unless the parts of a value are arriving. */
    private @Nullable Partial partial;

    KeyWriter(Pairing pairing, Target target, Marker marker, Target.Abilities abilities) {
        this.pairing = pairing;
        this.target = target;
        this.marker = marker;
        this.abilities = abilities;
    }

    @Override
    public void put(int database, RdbRecord.Value value) throws IOException {
        byte[] key = value.key();
        if (marker.is(database, key)) {
            throw new Target.Refusal("the cluster has the key " + marker.name()
                    + ", which the mirror needs for itself at the target; delete it, and start the mirror again");
        } else if (value.isWhole() && canRestore(value.payload())) {
            target.send(database, key, (Object[]) PayloadCommands.restore(value, true));
        } else if (value.isWhole() && !abilities.isRaftKv()) {
            target.send(database, key, "MULTI");
            target.send(database, key, "UNLINK", key);
            new ValueCommands(key, abilities, command -> target.send(database, key, command)).add(value);
            expire(database, key, value);
            target.send(database, key, "EXEC");
        } else {
            if (value.isFirst()) {
                abandon();
                partial = new Partial(database, key);
            }
            Objects.requireNonNull(partial).add(value);
        }
    }

    private boolean canRestore(byte[] payload) {
        int version = ByteBuffer.wrap(payload)
                .order(ByteOrder.LITTLE_ENDIAN)
                .getShort(payload.length - Short.BYTES - Long.BYTES);
        return payload.length <= abilities.bulkBytes() && version <= abilities.rdbVersion();
    }

    private void expire(int database, byte[] key, RdbRecord.Value value) throws IOException {
        if (value.deadlineMs() != RdbRecord.NO_DEADLINE) {
            target.send(database, key, "PEXPIREAT", key, value.deadlineMs());
        }
    }

    @Override
    public void delete(int database, byte[] key) throws IOException {
        if (!marker.is(database, key)) {
            target.send(database, key, "UNLINK", key);
        }
    }

    @Override
    public void flush(int database, BitSet slots) throws IOException {
        target.delete(database, key -> slots.get(KeySlot.of(key)) && !marker.is(database, key));
    }

    @Override
    public void abandon() throws IOException {
        if (partial != null) {
            delete(partial.database, partial.temporary);
            partial = null;
        }
    }

    /** Deletes the parts that an interrupted mirror has left. */
    void cleanUp(Marker.State state) throws IOException {
        Matcher place = Pattern.compile("(\\d+) (\\d+)").matcher(state.get(Marker.PARTIAL));
        if (place.matches()) {
            delete(
                    Integer.parseInt(place.group(1)),
                    OwnKeys.forMirroredParts(pairing.clusterId(), Integer.parseInt(place.group(2))));
        }
    }

    /** Collects a value under a temporary key of the same hash slot. */
    private final class Partial {
        private final int database;
        private final byte[] key;
        private final byte[] temporary;
        private final ValueCommands commands;
        /** The last reply to RKV.EXTEND. */
        private long position;

        Partial(int database, byte[] key) throws IOException {
            this.database = database;
            this.key = key;
            this.temporary = OwnKeys.forMirroredParts(pairing.clusterId(), KeySlot.of(key));
            this.commands = new ValueCommands(temporary, abilities, command -> target.send(database, key, command));
            marker.set(Marker.PARTIAL, database + " " + KeySlot.of(key));
            delete(database, temporary);
        }

        void add(RdbRecord.Value part) throws IOException {
            if (abilities.isRaftKv()) {
                Object[] extend = PayloadCommands.extend(temporary, position, part.payload(), abilities.bulkBytes());
                position = target.call(database, key, extend).asLong();
            } else {
                commands.add(part);
            }
            if (part.isLast()) {
                publish(part);
            }
        }

        /** The first call also waits for the parts, so an incomplete value never gets its name. */
        private void publish(RdbRecord.Value last) throws IOException {
            if (target.call(database, key, "EXISTS", temporary).asLong() == 0) {
                delete(database, key); // All fields have expired.
            } else {
                target.send(database, key, "MULTI");
                target.send(database, key, "RENAME", temporary, key);
                expire(database, key, last);
                target.send(database, key, "EXEC");
            }
            partial = null;
        }
    }
}
