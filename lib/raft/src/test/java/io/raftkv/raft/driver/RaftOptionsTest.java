package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.core.CommandBatch;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.transport.FrameCodec;
import java.util.List;
import org.junit.jupiter.api.Test;

class RaftOptionsTest {
    private static final int LARGEST = 62 << 20;

    private static RaftOptions withCommandsOf(int bytes) {
        return new RaftOptions().with(o -> {
            o.maxCommandBytes = bytes;
            o.maxPendingBytes = bytes;
            o.maxLogQueueBytes = bytes;
            o.maxHeldBytes = bytes;
        });
    }

    /** Otherwise each such command would break the connections to the followers. */
    @Test
    void theLargestCommandFitsAFrame() {
        int allowed = withCommandsOf(LARGEST).maxCommandBytes;
        Entry entry = Entry.of(1, 1, CommandBatch.encodeBody(0, 0, List.of(Bytes.wrap(new byte[allowed]))));
        Message append = new Message.AppendEntries(1, 0, 0, 0, 0, List.of(entry));
        assertThat(FrameCodec.HEADER_BYTES + FrameCodec.bytes(append)).isLessThanOrEqualTo(FrameCodec.MAX_BYTES);
        assertThatThrownBy(() -> withCommandsOf(LARGEST + 1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("maxCommandBytes is " + (LARGEST + 1))
                .hasMessageContaining("at most " + LARGEST);
    }
}
