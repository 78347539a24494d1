package io.raftkv.kvserver.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.session.SessionCommand;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class KeyPreviewTest {
    private static final Limits LIMITS = new Limits(1 << 16, 1 << 20);

    private final PageEngine engine = new PageEngine();
    private final KeyPreview preview = new KeyPreview();

    private static Queued set(int number) {
        byte[][] args = Stream.of("set", "key " + number, "v")
                .map(word -> Bytes.utf8(word).toArray())
                .toArray(byte[][]::new);
        return new Queued(0, DataCommands.get("set"), args);
    }

    /** Returns a write as the state machine of a shard receives it. */
    private static Bytes logged(Bytes write) {
        Bytes allowed = Allowance.of(MemoryState.FREE, 1_000_000, 1 << 20, 0).before(write);
        return allowed.slice(SessionCommand.payloadAt(allowed), allowed.length());
    }

    private static List<Bytes> writes() throws CommandException {
        int level = FeatureLevel.own();
        return List.of(
                logged(CommandEncoder.encode(set(0).command(), level, set(0).args(), LIMITS)),
                logged(CommandEncoder.time()),
                logged(CommandEncoder.pipelineOnce(level, false, List.of(set(1), set(2)), LIMITS, 1, 1)));
    }

    @BeforeEach
    void fill() {
        for (int i = 0; i < 1_000; i++) {
            engine.begin(0, 1, 0).set(Key.of("key " + i), new byte[100]);
        }
    }

    @Test
    void announcesSingleWritesAndTheFirstOfAPipeline() throws CommandException {
        long before = engine.searches();

        preview.ofWrites(writes(), engine);

        for (int i = 0; i < 2; i++) {
            assertThat(engine.read(0, 0).get(Key.of("key " + i))).hasSize(100);
        }
        assertThat(engine.searches()).isEqualTo(before);
    }

    @Test
    void leavesDamagedWritesToTheirExecution() throws CommandException {
        Random random = new Random(1);
        List<Bytes> writes = writes();
        for (int i = 0; i < 20_000; i++) {
            byte[] damaged = writes.get(random.nextInt(writes.size())).toArray();
            for (int changes = random.nextInt(4); changes > 0; changes--) {
                damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
            }
            int length = random.nextBoolean() ? damaged.length : random.nextInt(damaged.length);
            preview.ofWrites(List.of(writes.get(0), Bytes.wrap(damaged, 0, length)), engine);
            preview.ofPipeline(Bytes.wrap(damaged, length, damaged.length - length), engine);
        }
        assertThat(engine.size()).isEqualTo(1_000);
    }
}
