package io.raftkv.kvserver.command.dump;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Doubles;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.command.stream.StreamDump;
import io.raftkv.kvserver.command.zset.SortedSet;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.rdb.BadDumpException;
import io.raftkv.rdb.RdbValue;
import java.util.ArrayList;
import java.util.List;

/** Stores the values that {@link RdbValue} has decoded. */
public final class ValueRestorer {
    private ValueRestorer() {}

    /** A value that was read completely, so that it can be stored without an error. */
    @FunctionalInterface
    public interface Value {
        void store(Tx tx, Key key);
    }

    /** @param maxBytes the memory for the decoded and the stored value together */
    static Value read(byte[] payload, long maxBytes) throws CommandException {
        RdbValue value;
        try {
            value = RdbValue.read(payload, (int) Math.min(Integer.MAX_VALUE, maxBytes / 2));
        } catch (BadDumpException e) {
            String error = String.valueOf(e.getMessage());
            throw e.isTooLarge() ? CommandException.ofLimit(error) : new CommandException(error);
        }
        if (value instanceof RdbValue.Text text) {
            return (tx, key) -> tx.set(key, text.bytes());
        } else if (value instanceof RdbValue.Fields fields) {
            return (tx, key) -> store(fields, Members.change(tx, key, Type.HASH));
        } else if (value instanceof RdbValue.Members members) {
            return (tx, key) -> {
                Members set = Members.change(tx, key, Type.SET);
                members.members().forEach(set::add);
            };
        } else if (value instanceof RdbValue.Scores scores) {
            return sortedSet(scores);
        } else if (value instanceof RdbValue.Elements elements) {
            return (tx, key) -> {
                Rows list = tx.create(key, Type.LIST);
                elements.elements().forEach(element -> list.insert(list.size(), element));
            };
        }
        return StreamDump.read(((RdbValue.Stream) value).stream());
    }

    private static void store(RdbValue.Fields hash, Members fields) {
        List<byte[]> fieldsAndValues = hash.fieldsAndValues();
        for (int i = 0; i < fieldsAndValues.size(); i += 2) {
            fields.put(fieldsAndValues.get(i), fieldsAndValues.get(i + 1));
        }
    }

    private static Value sortedSet(RdbValue.Scores scores) throws CommandException {
        List<SortedSet.Item> items = new ArrayList<>();
        for (RdbValue.Scored member : scores.members()) {
            byte[] text = member.text();
            double score = text == null ? member.score() : Doubles.parse(text);
            if (Double.isNaN(score)) {
                throw new CommandException("ERR Bad data format");
            }
            items.add(new SortedSet.Item(member.member(), score));
        }
        return (tx, key) -> {
            SortedSet set = SortedSet.change(tx, key);
            items.forEach(item -> set.put(item.member(), item.score()));
        };
    }
}
