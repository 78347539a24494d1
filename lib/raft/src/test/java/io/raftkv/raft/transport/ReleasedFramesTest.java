package io.raftkv.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.core.Message.Envelope;
import io.raftkv.raft.transport.BootMessage.BootEpoch;
import io.raftkv.testkit.Releases;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Servers of two releases exchange frames during an upgrade. {@link FrameCodecTest} shows that decoding reverses encoding. */
class ReleasedFramesTest {
    private static final String FILE = "frames.txt";
    private static final long NOW_MS = 1_700_000_000_000L;

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    void releasedMessagesHaveTheSameBytes(String commit) throws IOException {
        assertThat(lines()).containsAll(Files.readAllLines(Releases.file(commit, FILE)));
    }

    @Test
    @EnabledIfSystemProperty(named = "record", matches = ".+")
    void record() throws IOException {
        Files.write(Releases.file(System.getProperty("record"), FILE), lines(), StandardOpenOption.CREATE_NEW);
    }

    private static List<String> lines() {
        BootEpoch epoch = new BootEpoch(1L << 32 | 5, 2);
        List<String> lines = new ArrayList<>(List.of(
                line("ServerHeartbeat", FrameCodec.encodeServerHeartbeat(NOW_MS, -5)),
                line("Hello", FrameCodec.encode(NOW_MS, BootMessage.hello(7, epoch, BootEpoch.NONE))),
                line("Accept", FrameCodec.encode(NOW_MS, BootMessage.accept(epoch))),
                line("Reject", FrameCodec.encode(NOW_MS, BootMessage.reject(7, epoch)))));
        for (Envelope envelope : FrameCodecTest.envelopes()) {
            lines.add(
                    line(envelope.message().getClass().getSimpleName(), FrameCodec.encode(NOW_MS, List.of(envelope))));
        }
        return lines;
    }

    private static String line(String name, ByteBuffer frame) {
        byte[] bytes = new byte[frame.remaining()];
        frame.get(bytes);
        return name + " " + HexFormat.of().formatHex(bytes);
    }
}
