package io.raftkv.service;

import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReadMode;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes snapshots, sends them to clients, and receives the one from which a service is founded.
 * A connection has one part in memory at a time.
 *
 * <p>Threads: the loop. The files are used by one other thread.
 */
final class SnapshotCommands {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotCommands.class);

    private static final class Export {
        final InputStream file;
        long position;

        Export(InputStream file) {
            this.file = file;
        }
    }

    private final LocalMember self;
    private final ServiceState<?, ?, ?> state;
    private final Executor thread;
    /** By the id of the connection. Belongs to {@link #thread}. */
    private final Map<Long, Export> exports = new HashMap<>();

    SnapshotCommands(LocalMember self, ServiceState<?, ?, ?> state, Executor thread) {
        this.self = self;
        this.state = state;
        this.thread = thread;
    }

    void snapshot(RespConnection connection, byte[][] args, Reply reply) {
        withCurrentState(connection, reply, () -> {
            self.server()
                    .node()
                    .trimLog(LocalMember.GROUP)
                    .toCompletableFuture()
                    .join();
            self.server().node().sync();
            return RespValue.ok();
        });
    }

    void export(RespConnection connection, byte[][] args, Reply reply) {
        withCurrentState(connection, reply, () -> {
            end(connection.id());
            exports.put(connection.id(), new Export(self.server().exportSnapshot(LocalMember.GROUP)));
            return RespValue.ok();
        });
    }

    /** Takes a snapshot when the state contains each acknowledged command. The client repeats one that waits for an upgrade. */
    private void withCurrentState(RespConnection connection, Reply reply, Callable<RespValue> snapshot) {
        CompletionStage<?> isCurrent = self.replica().read(ReadMode.ANY, () -> null);
        run(connection, reply, () -> {
            isCurrent.toCompletableFuture().join();
            String why = state.whyNoSnapshot();
            if (why != null) {
                return Wire.error(Wire.TRY_AGAIN, why);
            }
            int version = state.enabledVersion();
            try {
                return snapshot.call();
            } catch (IOException e) {
                if (state.whyNoSnapshot() == null && version == state.enabledVersion()) {
                    throw e;
                }
                return Wire.error(Wire.TRY_AGAIN, Links.reason(e));
            }
        });
    }

    void download(RespConnection connection, byte[][] args, Reply reply) {
        long offset = Wire.number(args[1]);
        run(connection, reply, () -> {
            Export export = exports.get(connection.id());
            if (export == null || export.position != offset) {
                throw new IOException("this connection has no export at byte " + offset + "; repeat the export");
            }
            byte[] part = export.file.readNBytes(Wire.PART_BYTES);
            export.position += part.length;
            if (part.length == 0) {
                end(connection.id());
            }
            return RespValue.bulk(part);
        });
    }

    void upload(RespConnection connection, byte[][] args, Reply reply) {
        long offset = Wire.number(args[1]);
        run(connection, reply, () -> {
            if (self.group() != null) {
                throw new IOException("this member belongs to a service already");
            }
            try (RandomAccessFile file = new RandomAccessFile(self.upload().toFile(), "rw")) {
                if (offset < 0 || offset > file.length()) {
                    throw new IOException(
                            "the upload has " + file.length() + " bytes, and cannot continue at " + offset);
                }
                file.setLength(offset);
                file.seek(offset);
                file.write(args[2]);
                file.getFD().sync();
            }
            return RespValue.ok();
        });
    }

    void disconnected(RespConnection connection) {
        thread.execute(() -> end(connection.id()));
    }

    private void end(long connection) {
        Export export = exports.remove(connection);
        try {
            if (export != null) {
                export.file.close();
            }
        } catch (IOException e) {
            LOG.warn("could not close an exported snapshot: {}", e.toString());
        }
    }

    private void run(RespConnection connection, Reply reply, Callable<RespValue> work) {
        connection.pauseInput();
        thread.execute(() -> {
            try {
                reply.send(work.call());
            } catch (Throwable e) {
                reply.send(
                        RespClient.causeOf(e) instanceof RaftException failure
                                ? Wire.error(failure)
                                : Wire.error(ServiceException.REFUSED, Links.reason(e)));
            } finally {
                connection.resumeInput();
            }
        });
    }
}
