package io.raftkv.transfer.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.rdb.RdbReader;
import io.raftkv.rdb.RdbRecord;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** The strings that a {@link Rebuild} has found. */
public final class Rebuilt implements Rebuild.Listener {
    /** The keys of the plain port begin with the number of their database and a slash. */
    public final SortedMap<String, String> values = new TreeMap<>();

    public final List<String> losses = new ArrayList<>();
    public Rebuild.Result result;

    public static Rebuilt at(MemoryStore store, long timeMs, Path parent, long heapBytes) throws IOException {
        Rebuilt rebuilt = new Rebuilt();
        rebuilt.result = new Rebuild(store, store.catalog(), timeMs, Files.createTempDirectory(parent, ""), rebuilt)
                .run(heapBytes);
        return rebuilt;
    }

    @Override
    public void replaced(String loss) {
        losses.add(loss);
    }

    @Override
    public void piece(Piece piece) throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        file.writeBytes("REDIS0004".getBytes(StandardCharsets.US_ASCII));
        piece.writeTo(file::writeBytes);
        file.write(0xff);
        int[] database = {0};
        RdbReader.read(new ByteArrayInputStream(file.toByteArray()), Integer.MAX_VALUE, next -> {
            if (next instanceof RdbRecord.Database selected) {
                database[0] = selected.number();
            } else if (next instanceof RdbRecord.Value value) {
                String key =
                        (piece.isPlain() ? database[0] + "/" : "") + new String(value.key(), StandardCharsets.UTF_8);
                assertThat(values.put(key, textOf(value.payload())))
                        .as("an earlier copy of " + key)
                        .isNull();
            }
        });
    }

    /** Reads the payload of DUMP for a short string, or for a number. */
    private static String textOf(byte[] payload) {
        ByteBuffer in = ByteBuffer.wrap(payload, 2, payload.length - 2).order(ByteOrder.LITTLE_ENDIAN);
        return switch (payload[1] & 0xff) {
            case 0xc0 -> Integer.toString(in.get());
            case 0xc1 -> Integer.toString(in.getShort());
            case 0xc2 -> Integer.toString(in.getInt());
            default -> new String(payload, 2, payload[1], StandardCharsets.UTF_8);
        };
    }
}
