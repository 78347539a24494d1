package io.raftkv.transfer.redis;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.rdb.FieldDeadlines;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.rdb.RdbValue;
import io.raftkv.transfer.Inspection;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.TransferProgress;
import io.raftkv.transfer.Uploader;
import io.raftkv.transfer.Visitor;
import io.raftkv.transfer.file.TemporaryFile;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;

/**
 * Gives keys and fields their real deadlines at the end of an import, see {@link ShiftedDeadlines}. Notes the commands in a temporary file
 * while the cluster is read, because they must wait for the result of the comparison. May be repeated.
 *
 * <p>Threads: one.
 */
final class DeadlineReset implements Visitor, AutoCloseable {
    private final Visitor next;
    private final FileChannel file;
    private final DataOutputStream out;
    private long commands;

    /** @param next receives the content of the cluster too */
    DeadlineReset(Visitor next) throws IOException {
        this.next = next;
        file = TemporaryFile.open();
        out = new DataOutputStream(new BufferedOutputStream(TemporaryFile.output(file)));
    }

    /** Reads the cluster, and changes its deadlines. */
    static void run(Keyspace target, Uploader uploader, TransferListener listener) throws IOException {
        try (DeadlineReset reset = new DeadlineReset((database, value) -> {});
                TransferProgress progress = new TransferProgress(listener, "setting deadlines")) {
            target.read(reset, progress);
            reset.execute(uploader);
        }
    }

    @Override
    public void value(int database, RdbRecord.Value value) throws IOException {
        next.value(database, value);
        if (FieldDeadlines.areIn(value.payload()) && Inspection.decode(value) instanceof RdbValue.Fields fields) {
            for (int i = 0; i < fields.size(); i++) {
                note(database, fields.deadlineMs(i), value.key(), fields.name(i));
            }
        }
        if (value.isLast()) {
            note(database, value.deadlineMs(), value.key());
        }
    }

    /** @param names a key, and perhaps a field */
    private void note(int database, long deadlineMs, byte[]... names) throws IOException {
        long realMs = (names.length > 1 ? ShiftedDeadlines.FIELDS : ShiftedDeadlines.KEYS).real(deadlineMs);
        if (realMs != deadlineMs) {
            commands++;
            out.writeByte(database);
            out.writeLong(realMs);
            out.writeBoolean(names.length > 1);
            for (byte[] name : names) {
                out.writeInt(name.length);
                out.write(name);
            }
        }
    }

    @Override
    public void other(int database, RdbRecord found) throws IOException {
        next.other(database, found);
    }

    @Override
    public void mark() throws IOException {
        next.mark();
    }

    @Override
    public void withdraw() throws IOException {
        next.withdraw(); // A command that is noted twice does no harm.
    }

    /** Executes what was noted. */
    void execute(Uploader uploader) throws IOException {
        out.flush();
        DataInputStream in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(file.position(0))));
        for (long left = commands; left > 0; left--) {
            int database = in.readByte();
            byte[] deadline = word(in.readLong());
            boolean isField = in.readBoolean();
            byte[] key = in.readNBytes(in.readInt());
            if (isField) {
                uploader.require(
                        database,
                        word("HPEXPIREAT"),
                        key,
                        deadline,
                        word("FIELDS"),
                        word(1),
                        in.readNBytes(in.readInt()));
            } else {
                uploader.require(database, word("PEXPIREAT"), key, deadline);
            }
        }
        uploader.finish();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
