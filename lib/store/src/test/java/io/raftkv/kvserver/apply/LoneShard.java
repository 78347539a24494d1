package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.engine.CacheMemory;
import io.raftkv.kvserver.engine.CrashingStore;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.engine.StoredEngine;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;

/** The log and the engine of a shard, without Raft. All entries have one index, so all keys have one version. */
final class LoneShard {
    static final Limits LIMITS = new Limits(1024, 8 << 20);

    final PageEngine engine;
    final CommandLog log;
    long timeMs = CommandRunner.TIME_MS;

    /** Shard 0 begins with all slots. */
    LoneShard(int shard, boolean isOnDisk) throws IOException {
        engine = isOnDisk
                ? new StoredEngine(new CrashingStore(), new CacheMemory(50_000), Runnable::run, in -> {}).engine()
                : new PageEngine();
        engine.setFeatureLevel(FeatureLevel.NEWEST);
        log = new CommandLog(LongWork.IN_PLACE, Ownership.first(shard, 1));
    }

    RespValue apply(Bytes entry) {
        return log.apply(
                new EntryInfo(1, timeMs, timeMs), entry.slice(SessionCommand.payloadAt(entry), entry.length()), engine);
    }

    /** Applies a command, whose words are separated by spaces. */
    RespValue run(String words) throws CommandException {
        Queued command = parse(words);
        return apply(CommandEncoder.encode(command.command(), FeatureLevel.NEWEST, command.args(), LIMITS));
    }

    static Queued parse(String words) {
        String[] all = words.split(" ", -1);
        byte[][] args = Stream.of(all)
                .map(word -> word.getBytes(StandardCharsets.ISO_8859_1))
                .toArray(byte[][]::new);
        return new Queued(0, DataCommands.get(all[0]), args);
    }

    /** Applies the next part of the batch that another shard has detached. */
    void receive(LoneShard source, long bytes) {
        Ownership.Batch batch = source.log.ownership().outgoing();
        apply(SlotEntries.part(
                batch, SlotEntries.readPart(source.engine, log.ownership().nextPartOf(batch.id()), bytes), null));
    }

    boolean hasSlots() {
        return !log.ownership().served().isEmpty();
    }

    /** Returns the snapshot of the engine. */
    byte[] data() throws IOException {
        try (Engine.Frozen frozen = engine.freeze()) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            frozen.writeTo(out);
            return out.toByteArray();
        }
    }
}
