package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.KeyEvents;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.KvCommands;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** The keyspace events of commands on streams that depend on the state before the command. */
final class StreamEvents {

    private static final String NEW_CONSUMER = "xgroup-createconsumer";

    /** A repeated entry is not added. An entry that does not make the stream longer has caused a trim. */
    static final KeyEvents.Reporter OF_ADD = comparing((events, before, after) -> {
        if (after.added > before.added) {
            events.as("xadd");
            if (after.size <= before.size) {
                events.as("xtrim");
            }
        }
    });

    /** For commands that may also change only the pending entries. */
    static final KeyEvents.Reporter OF_DELETE = comparing((events, before, after) -> {
        if (after.size < before.size) {
            events.as("xdel");
        }
    });

    private StreamEvents() {}

    private record Counts(long size, long added) {
        static Counts of(View view, byte[] key) {
            StreamEntries stream = find(view, key);
            return stream == null ? new Counts(0, 0) : new Counts(stream.size(), stream.added());
        }
    }

    private interface Comparison {
        void report(KeyEvents events, Counts before, Counts after);
    }

    private static KeyEvents.Reporter comparing(Comparison comparison) {
        return KeyEvents.prepared((view, args) -> {
            Counts before = Counts.of(view, args[1]);
            return (events, same) -> comparison.report(events, before, Counts.of(events.after(), args[1]));
        });
    }

    /**
     * Returns the reporter of a command that creates its consumer in each of its streams.
     *
     * @param groupAt finds the index of the group, which the consumer follows; 0 if the arguments are wrong
     */
    static KeyEvents.Reporter ofConsumer(String command, ToIntFunction<byte[][]> groupAt) {
        return KeyEvents.prepared((view, args) -> {
            int group = groupAt.applyAsInt(args);
            Set<Key> without = new LinkedHashSet<>();
            for (int key : KvCommands.get(command).keys(args)) {
                if (group > 0 && !hasConsumer(view, args[key], args[group], args[group + 1])) {
                    without.add(Key.of(args[key]));
                }
            }
            return (events, same) -> without.stream()
                    .filter(key -> hasConsumer(events.after(), key.bytes(), args[group], args[group + 1]))
                    .forEach(key -> events.report('t', NEW_CONSUMER, key.bytes()));
        });
    }

    private static boolean hasConsumer(View view, byte[] key, byte[] groupName, byte[] consumer) {
        StreamEntries stream = find(view, key);
        StreamGroup group = stream == null ? null : StreamGroup.of(stream, groupName);
        return group != null && group.consumer(consumer) != null;
    }

    private static @Nullable StreamEntries find(View view, byte[] key) {
        return view.type(Key.of(key)) == Type.STREAM ? StreamEntries.get(view, Key.of(key)) : null;
    }
}
