package io.raftkv.raft.sim.world;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.Disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * A small database for simulated state machines: keys and values in one file, to which each batch of changes is appended.
 * A power failure undoes batches from the end. The checksum of a batch depends on all earlier ones, so that no rest of
 * the file is taken for a later batch. Zeros follow the last batch.
 *
 * <pre>u32 length of the rest | u32 checksum | u8 1 if all earlier keys are removed | changes × (u32 length | key | u32 length | value)</pre>
 *
 * <p>Threads: one at a time, except {@link #sync}.
 */
public final class StateFile {
    static final String NAME = "/state";

    private static final int HEADER_BYTES = 2 * Integer.BYTES;
    /** The file grows in such steps, because a simulated file is copied whenever it grows. */
    private static final int GROWTH_BYTES = 128 << 10;

    private final Disk disk;
    private final String folder;
    private final Map<Bytes, Bytes> content = new TreeMap<>();
    private DiskFile file;
    private long end;
    private int checksum;

    public StateFile(Disk disk, long group) {
        this.disk = disk;
        this.folder = folderOf(group);
    }

    /** Returns the folder with the state of a group. */
    public static String folderOf(long group) {
        return "state-" + group;
    }

    /** Reads all complete batches. Returns the keys and values that result from them. */
    public Map<Bytes, Bytes> open() throws IOException {
        String path = folder + NAME;
        disk.createDirectory(folder);
        file = disk.exists(path) ? disk.open(path) : disk.create(path);
        disk.forceDirectory(folder);
        content.clear();
        end = 0;
        checksum = 0;
        ByteBuffer all = ByteBuffer.allocate((int) file.size());
        file.read(all, 0);
        all.flip();
        while (all.remaining() >= HEADER_BYTES) {
            int length = all.getInt();
            int crc = all.getInt();
            if (length <= 0
                    || length > all.remaining()
                    || crc != checksum(checksum, all.slice().limit(length))) {
                break;
            }
            apply(all.slice().limit(length));
            all.position(all.position() + length);
            end = all.position();
            checksum = crc;
        }
        return content;
    }

    private static int checksum(int before, ByteBuffer batch) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(before).flip());
        crc.update(batch);
        return (int) crc.getValue();
    }

    private void apply(ByteBuffer batch) {
        if (batch.get() == 1) {
            content.clear();
        }
        while (batch.hasRemaining()) {
            Bytes key = bytes(batch);
            Bytes value = bytes(batch);
            if (value.isEmpty()) {
                content.remove(key);
            } else {
                content.put(key, value);
            }
        }
    }

    private static Bytes bytes(ByteBuffer in) {
        byte[] bytes = new byte[in.getInt()];
        in.get(bytes);
        return Bytes.wrap(bytes);
    }

    /** Stores changes, together or not at all. A key with an empty value is removed. */
    public void change(Map<Bytes, Bytes> changes) throws IOException {
        append(changes, false);
    }

    /** Replaces all keys and values, together or not at all. */
    public void replace(Map<Bytes, Bytes> all) throws IOException {
        append(all, true);
    }

    private void append(Map<Bytes, Bytes> changes, boolean replaces) throws IOException {
        int length = 1;
        for (Map.Entry<Bytes, Bytes> change : changes.entrySet()) {
            length +=
                    HEADER_BYTES + change.getKey().length() + change.getValue().length();
        }
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + length);
        out.position(HEADER_BYTES).put((byte) (replaces ? 1 : 0));
        new LinkedHashMap<>(changes).forEach((key, value) -> {
            out.putInt(key.length());
            key.putTo(out);
            out.putInt(value.length());
            value.putTo(out);
        });
        checksum = checksum(checksum, out.slice(HEADER_BYTES, length));
        out.putInt(0, length).putInt(Integer.BYTES, checksum).rewind();
        file.write(out, end);
        end += HEADER_BYTES + length;
        if (end + HEADER_BYTES > file.size()) {
            // A simulated thread writes only after its last sync has ended. Zeros at the end could replace the batch of
            // another thread by then.
            file.write(ByteBuffer.allocate(1), end + GROWTH_BYTES - 1);
        }
    }

    /** Makes all changes durable. Threads: any. */
    public void sync() throws IOException {
        file.force();
    }
}
