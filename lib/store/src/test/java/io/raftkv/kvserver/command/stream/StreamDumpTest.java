package io.raftkv.kvserver.command.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.rdb.DumpOutput;
import io.raftkv.rdb.ListpackWriter;
import io.raftkv.rdb.RdbCode;
import io.raftkv.resp.RespValue;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class StreamDumpTest {
    private final CommandRunner commands = new CommandRunner();

    private RespValue run(String command) {
        return commands.run(command.split(" "));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private RespValue restore(byte[] payload) {
        return commands.run(bytes("restore"), bytes("restored"), bytes("0"), payload, bytes("REPLACE"));
    }

    /** Redis 5 and 6 store neither the first id nor the numbers of entries. */
    @Test
    void restoresAStreamOfRedis5() {
        ListpackWriter node = new ListpackWriter();
        for (int number : new int[] {2, 0, 1}) { // Two entries, none deleted, one name.
            node.number(number);
        }
        node.string(bytes("name"));
        node.number(0);
        for (int sequence : new int[] {0, 300}) {
            for (int number : new int[] {2, 0, sequence}) { // The name of the node, and the id minus that of the node.
                node.number(number);
            }
            node.string(bytes("value" + sequence));
            node.number(4);
        }
        DumpOutput out = new DumpOutput(RdbCode.STREAM_OLD);
        out.length(1);
        out.string(ByteBuffer.allocate(16).putLong(7).putLong(1).array());
        out.string(node.toBytes());
        for (int number : new int[] {2, 7, 301, 1}) { // The number of entries, the last id, and the number of groups.
            out.length(number);
        }
        out.string(bytes("group"));
        for (int number : new int[] {7, 1, 0, 0}) { // The last id, no pending entries, and no consumers.
            out.length(number);
        }

        assertThat(restore(out.finish())).isEqualTo(RespValue.ok());
        assertThat(run("xrange restored - +").toString()).contains("7-1", "value0", "7-301", "value300");
        assertThat(run("xinfo groups restored").asList().get(0).asMap())
                .containsEntry("entries-read", RespValue.integer(1))
                .containsEntry("lag", RespValue.integer(1));
    }

    @Test
    void aDamagedStreamIsRefusedOrValid() {
        run("xgroup create s g 0 MKSTREAM");
        for (int i = 1; i < 6; i++) {
            run("xadd s " + i + "-1 name " + i);
        }
        run("xadd s 9-1 other 1 more 2");
        run("xdel s 2-1");
        run("xreadgroup GROUP g c COUNT 2 STREAMS s >");
        run("xreadgroup GROUP g d COUNT 1 STREAMS s >");
        byte[] dump = ((RespValue.Bulk) run("dump s")).bytes();
        Random random = new Random(1);
        int restored = 0;
        for (int i = 0; i < 20_000; i++) {
            byte[] payload = Arrays.copyOf(dump, dump.length - 10);
            for (int changes = random.nextInt(3); changes >= 0; changes--) {
                payload[1 + random.nextInt(payload.length - 1)] = (byte) random.nextInt();
            }
            RespValue reply = restore(signed(payload));
            if (reply.isError()) {
                assertThat(reply.errorMessage()).doesNotContain("failed on the server");
            } else {
                restored++;
                run("xinfo stream restored FULL COUNT 0");
                run("dump restored");
                assertThat(run("xreadgroup GROUP g c STREAMS restored 0").toString())
                        .doesNotContain("failed on the server");
            }
        }
        assertThat(restored).isBetween(1_000, 19_000);
    }

    /** Adds a checksum. Some zeros follow the value. */
    private static byte[] signed(byte[] payload) {
        DumpOutput out = new DumpOutput(payload[0]);
        ByteBuffer rest = ByteBuffer.wrap(Arrays.copyOf(payload, payload.length + Long.BYTES))
                .order(ByteOrder.LITTLE_ENDIAN);
        for (int at = 1; at < payload.length; at += Long.BYTES) {
            out.time(rest.getLong(at));
        }
        return out.finish();
    }
}
