package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.Footprint;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.session.SessionCommand;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KeyStampsTest {
    private final PageEngine engine = new PageEngine();
    private final CommandLog log = new CommandLog();
    private final KeyStamps stamps = new KeyStamps(log);
    private long index;
    private long timeMs = 1_000;

    KeyStampsTest() {
        log.observers().add(stamps);
    }

    private void write(String command) throws CommandException {
        byte[][] args = Stream.of(command.split(" "))
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
        Bytes entry = CommandEncoder.encode(
                DataCommands.get(command.split(" ")[0]), FeatureLevel.NEWEST, args, new Limits(1024, 1024));
        log.apply(
                new EntryInfo(++index, timeMs, timeMs),
                entry.slice(SessionCommand.payloadAt(entry), entry.length()),
                engine);
    }

    private KeyStamps.Stamp stamp() {
        return stamps.of(
                new Footprint(List.of(Key.of("a"), Key.of("b")), new BitSet(), false), engine.read(0, timeMs), 1);
    }

    @Test
    void aKeyThatHasComeAndGoneChangesTheStamp() throws Exception {
        write("set b 1");
        KeyStamps.Stamp before = stamp();
        write("set other 1");
        assertThat(stamp()).isEqualTo(before);

        write("set a 1");
        write("del a");
        assertThat(stamp()).as("the stamp of an absent key").isNotEqualTo(before);
    }

    @Test
    void aKeyThatExpiresChangesTheStamp() throws Exception {
        write("set a 1 px 10");
        write("set b 1");
        KeyStamps.Stamp before = stamp();

        timeMs += 10;
        assertThat(stamp()).isNotEqualTo(before);
    }
}
