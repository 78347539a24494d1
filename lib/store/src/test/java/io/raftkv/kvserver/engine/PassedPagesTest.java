package io.raftkv.kvserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes an engine between the pieces of its snapshot. */
class PassedPagesTest {
    private final PageEngine engine = new PageEngine();
    private RandomCommands commands;

    private record Other(Engine.Frozen frozen, ModelDatabase[] model, long timeMs) {
        void checkAndClose() {
            for (int i = 0; i < model.length; i++) {
                RandomCommands.assertEqual(frozen.read(i), model[i], timeMs);
            }
            frozen.close();
        }
    }

    private byte[] snapshot(Runnable betweenPieces) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream() {
            @Override
            public synchronized void write(byte[] bytes, int offset, int length) {
                super.write(bytes, offset, length);
                betweenPieces.run();
            }
        };
        try (Engine.Frozen frozen = engine.freeze()) {
            frozen.writeTo(out);
        }
        return out.toByteArray();
    }

    /** Other frozen states begin before and during the snapshot, and savepoints come and go. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void noStateChangesAndNoPageIsLeft(long seed) throws IOException {
        Random random = new Random(seed);
        commands = new RandomCommands(engine, random, 300);
        ArrayDeque<Other> others = new ArrayDeque<>();
        for (int round = 0; round < 3; round++) {
            for (int i = 0; i < 700; i++) {
                commands.run();
            }
            byte[] expected = snapshot(() -> {});
            assertThat(snapshot(() -> {
                        commands = SavepointTest.round(commands);
                        if (others.size() < 2 && random.nextInt(4) == 0) {
                            others.add(new Other(engine.freeze(), commands.copyOfModel(), engine.lastTimeMs()));
                        } else if (!others.isEmpty() && random.nextInt(4) == 0) {
                            others.remove().checkAndClose();
                        }
                    }))
                    .isEqualTo(expected);
            commands.assertEqual();
        }
        others.forEach(Other::checkAndClose);
        SavepointTest.clear(engine, commands);
        assertThat(engine.heapBytes()).isZero();
    }

    /** These writes would copy more than four fifths of the pages. */
    @Test
    void scatteredWritesKeepFewOldPages() throws IOException {
        int keys = 40_000;
        for (int i = 0; i < keys; i++) {
            engine.begin(0, 1, 0).set(Key.of("k" + i), new byte[100]);
        }
        long data = engine.heapBytes();
        Random random = new Random(1);
        long[] mostOld = {0};
        snapshot(() -> {
            for (int i = 0; i < 100; i++) {
                engine.begin(0, 2, 0).set(Key.of("k" + random.nextInt(keys)), new byte[100]);
            }
            mostOld[0] = Math.max(mostOld[0], engine.oldBytes());
        });
        assertThat(mostOld[0]).isBetween(data / 10, data * 2 / 5);
    }

    @Test
    void aWrittenStateCannotBeRead() throws IOException {
        try (Engine.Frozen frozen = engine.freeze()) {
            frozen.writeTo(OutputStream.nullOutputStream());
            assertThatThrownBy(() -> frozen.read(0)).isInstanceOf(IllegalStateException.class);
            assertThatThrownBy(() -> frozen.writeTo(OutputStream.nullOutputStream()))
                    .isInstanceOf(IllegalStateException.class);
        }
    }
}
