package io.raftkv.kvserver.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.ledger.Account;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.pace.Pace;
import io.raftkv.raft.pace.Pacer;
import io.raftkv.rdb.DumpOutput;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A frozen state ends when the server needs its memory, whatever the client does. */
class BackupStreamTest {
    private static final int PART_BYTES = 100_000;

    @TempDir
    Path folder;

    private final Account account = new Ledger(1 << 30).open("backups", Account.Kind.PASSING, 0);
    private final byte[] value = new byte[20 * PART_BYTES];
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();
    private volatile boolean isShort;

    private final BackupStream.Source source = new BackupStream.Source() {
        @Override
        public void encode(DumpOutput out) {
            out.string(value);
            out.flush();
        }

        @Override
        public long encodedKeys() {
            return 0;
        }

        @Override
        public boolean isInTheWay() {
            return isShort;
        }

        @Override
        public @Nullable String obstacle() {
            return null;
        }

        @Override
        public void release() {
            released.complete(true);
        }
    };

    private BackupStream start(long reserveBytes) {
        new Random(1).nextBytes(value);
        BackupStream stream = new BackupStream(
                PART_BYTES,
                new Pace(new Pacer(List.of(), () -> 0, () -> 0, () -> 0)),
                account.tab(),
                () -> new BackupSpill(folder, 1, reserveBytes));
        new Thread(() -> stream.write(source), "encoder").start();
        return stream;
    }

    private static RespValue read(BackupStream stream, int part) throws Exception {
        CompletableFuture<RespValue> reply = new CompletableFuture<>();
        stream.read(part, reply::complete);
        return Patience.get(reply);
    }

    @Test
    void aClientThatPausesGetsTheRestFromAFile() throws Exception {
        BackupStream stream = start(0);
        ByteArrayOutputStream records = new ByteArrayOutputStream();
        int part = 0;
        for (RespValue next = read(stream, part); !next.isNull(); next = read(stream, ++part)) {
            assertThat(read(stream, part)).as("the same part again").isEqualTo(next);
            records.write(((RespValue.Bulk) next.asList().get(0)).bytes());
            if (part == 3) {
                assertThat(released).isNotDone();
                assertThat(account.usedBytes()).isGreaterThan(value.length);
                isShort = true;
                assertThat(Patience.get(released)).isTrue();
                assertThat(folder).as("what a crash would leave").isEmptyDirectory();
            }
        }
        assertThat(records.toByteArray()).hasSize(5 + value.length).endsWith(value);
        await().until(() -> account.usedBytes() == 0);
    }

    @Test
    void aFullDiskEndsTheBackupAndReleasesTheState() throws Exception {
        isShort = true;
        BackupStream stream = start(Long.MAX_VALUE);

        assertThat(Patience.get(released)).isTrue();
        await().until(() -> account.usedBytes() == 0);
        assertThat(read(stream, 0).errorMessage()).contains("must stay free", "free space on that disk");
    }
}
