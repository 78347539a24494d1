package io.raftkv.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.HostPort;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The bytes in docs/internals/format.md. */
class FormatTest {
    private static final Roster ROSTER =
            new Roster(7, 2, List.of(new Roster.Member(9, HostPort.parse("a:1"), Roster.Part.VOTER)));
    private static final String ROSTER_BYTES = "*3\r\n:7\r\n:2\r\n*1\r\n*3\r\n:9\r\n$3\r\na:1\r\n$5\r\nVOTER\r\n";
    private static final String STATE_BYTES =
            "\0\0\0\1\0\0\0" + (char) ROSTER_BYTES.length() + ROSTER_BYTES + "\0\0\0\1\0\0\0\1x";

    private final Notes notes = new Notes();
    private final ServiceState<String, String, String> state =
            new ServiceState<>(notes, new TreeMap<>(Map.of(1, Notes.CODECS)), Runnable::run);

    @Test
    void commandsAndFeaturesKeepTheirBytes() {
        assertThat(ServiceState.command(ROSTER)).isEqualTo(SessionCommand.plain(Bytes.utf8("\0" + ROSTER_BYTES)));
        assertThat(state.command(1, new byte[] {'x'})).isEqualTo(Bytes.utf8("\1\0\0\0\1x"));
        assertThat(List.of("service 1", "codecs notes 1")).allMatch(state::supports);
    }

    @Test
    void theStateKeepsItsBytes() throws IOException {
        state.load(new ByteArrayInputStream(Bytes.utf8(STATE_BYTES).toArray())).run();
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        state.freeze().writeTo(written);

        assertThat(state.roster()).isEqualTo(ROSTER);
        assertThat(notes.notes).containsExactly("x");
        assertThat(written.toString(StandardCharsets.UTF_8)).isEqualTo(STATE_BYTES);
    }
}
