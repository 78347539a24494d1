package io.raftkv.kvserver.tools;

import io.raftkv.config.DatabaseSet;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.dump.ShardDump;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.protocol.SlotSets;
import io.raftkv.resp.CommandSpec;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of RKV.BACKUP OPEN behind the shard.
 *
 * @param slots null without SLOTS
 * @param names the keys behind ONLY; null without this option
 * @param fileNumber the number of the first database in the file
 */
record BackupRequest(
        ShardDump.Databases databases,
        DatabaseSet leftOut,
        @Nullable BitSet slots,
        @Nullable List<Key> names,
        boolean hasScripts,
        boolean isExact,
        int fileNumber) {
    static BackupRequest parse(byte[][] args) throws CommandException {
        ShardDump.Databases databases = ShardDump.Databases.parse(args[3]);
        DatabaseSet leftOut = DatabaseSet.NONE;
        BitSet slots = null;
        List<Key> names = null;
        boolean hasScripts = false;
        boolean isExact = false;
        int fileNumber = databases.fileNumber();
        try {
            for (int at = 4; at < args.length; ) {
                String option = CommandSpec.lowerCase(args[at++]);
                if (option.equals("scripts")) {
                    hasScripts = true;
                } else if (option.equals("exact")) {
                    isExact = true;
                } else if (option.equals("only") && at < args.length) {
                    names = names(args[at++]);
                } else if (option.equals("without") && at < args.length) {
                    leftOut = DatabaseSet.parse(text(args[at++]));
                } else if (option.equals("slots")
                        && at < args.length
                        && databases.equals(ShardDump.Databases.OF_CLUSTER)) {
                    slots = SlotSets.parse(text(args[at++]));
                } else if (option.equals("as")
                        && at < args.length
                        && databases.equals(ShardDump.Databases.OF_CLUSTER)) {
                    fileNumber = PlainDatabases.forClients(PlainDatabases.parse(args[at++]));
                } else {
                    throw new CommandException("ERR syntax error");
                }
            }
        } catch (IllegalArgumentException e) {
            throw new CommandException("ERR " + e.getMessage());
        }
        return new BackupRequest(databases, leftOut, slots, names, hasScripts, isExact, fileNumber);
    }

    /** Reads keys in Base64, with commas between them. */
    private static List<Key> names(byte[] argument) {
        return Stream.of(text(argument).split(",", -1))
                .map(name -> Key.of(Base64.getDecoder().decode(name)))
                .distinct()
                .toList();
    }

    private static String text(byte[] argument) {
        return new String(argument, StandardCharsets.US_ASCII);
    }

    boolean assumesFoundingSlots() {
        return slots == null && databases.equals(ShardDump.Databases.OF_CLUSTER);
    }

    /** @param shared the shared database as the engine numbers it, or 0. Keys that it had as a whole one do not count any more */
    ShardDump.Content content(Ownership ownership, int shared) {
        BitSet selected = slots == null ? SlotSets.all() : ownership.served();
        if (slots != null) {
            selected.and(slots);
        }
        // The scripts of a shard without slots may be old.
        return new ShardDump.Content(
                new ShardDump.Databases(databases.first(), databases.count(), fileNumber),
                shared == 0 ? leftOut : leftOut.with(PlainDatabases.forClients(shared)),
                selected,
                names == null
                        ? null
                        : names.stream()
                                .filter(key -> selected.get(key.hashSlot()))
                                .toList(),
                hasScripts && !selected.isEmpty(),
                isExact);
    }
}
