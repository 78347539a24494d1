package io.raftkv.kvserver.tools;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.PeerConnector;
import io.raftkv.rdb.RdbWriter;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RedisVersion;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends shards to a client as one RDB file. It reads them by {@link BackupCommand RKV.BACKUP}, from this server or another one, and asks for
 * the next part when the client has the last one. The size is not known before, so a random mark ends the file, as in Redis.
 *
 * <p>After the first byte, the client learns of a failure only by the end of the connection.
 *
 * <p>Threads: the loop of the connection.
 */
final class RdbDownload {
    private static final Logger LOG = LoggerFactory.getLogger(RdbDownload.class);
    private static final int MARK_CHARS = 40;
    /** A server may first have to make room for a frozen state. */
    private static final long PATIENCE_SECONDS = 5L * BackupStream.PATIENCE_SECONDS;

    private final PeerConnector peers;
    private final Iterator<Source> sources;
    private final Reply reply;

    /** The number of the shared database whose keys the sources have, or -1. */
    private final int shared;

    private final RespConnection connection;
    private final String mark = newMark();
    private final Unsent unsent = new Unsent();
    /** Null until the first shard is frozen. */
    private @Nullable RdbWriter file;

    /**
     * One shard.
     *
     * @param slots that the shard must still serve; null for databases
     * @param content the arguments of RKV.BACKUP OPEN behind the shard
     */
    record Source(HostPort server, int shard, @Nullable String slots, List<String> content) {
        Source with(String... options) {
            return new Source(
                    server,
                    shard,
                    slots,
                    Stream.concat(content.stream(), Stream.of(options)).toList());
        }

        private String[] command() {
            return Stream.concat(Stream.of("RKV.BACKUP", "OPEN", Integer.toString(shard)), content.stream())
                    .toArray(String[]::new);
        }
    }

    /** @param reply of a connection whose input is paused */
    RdbDownload(PeerConnector peers, List<Source> sources, int shared, Reply reply) {
        this.shared = shared;
        this.peers = peers;
        this.sources = sources.iterator();
        this.reply = reply;
        this.connection = reply.connection();
    }

    private static String newMark() {
        byte[] bytes = new byte[MARK_CHARS / 2];
        ThreadLocalRandom.current().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    void start() {
        if (!sources.hasNext()) {
            send(this::finish).whenComplete((sent, failure) -> end(failure));
            return;
        }
        // Each shard has all functions, and Redis refuses a file that has one twice.
        Source source = file == null ? sources.next().with("SCRIPTS") : sources.next();
        peers.connect(connection.eventLoop(), source.server(), PeerConnector.PATIENT.withProtocol(3))
                .thenCompose(server -> copy(server, source).whenComplete((copied, failure) -> server.close()))
                .whenCompleteAsync(
                        (copied, failure) -> {
                            if (failure == null) {
                                start();
                            } else {
                                end(failure);
                            }
                        },
                        connection.eventLoop());
    }

    private CompletableFuture<Void> copy(RespClient server, Source source) {
        return ask(server, source.command()).thenCompose(opened -> {
            Fields facts = Fields.of(opened);
            String backup = Long.toString(facts.number("backup"));
            CompletableFuture<Void> copied = new CompletableFuture<>();
            boolean isSharedNow =
                    source.slots() == null && shared < 0 && !facts.get("shared").isNull();
            if (isSharedNow || !Objects.equals(facts.text("slots"), source.slots())) {
                copied.completeExceptionally(
                        new IOException("TRYAGAIN keys of shard " + source.shard() + " have moved"));
            } else {
                copyPart(server, backup, 0, copied);
            }
            return copied.handle((done, failure) -> ask(server, "RKV.BACKUP", "CLOSE", backup))
                    .thenCompose(closed -> closed)
                    .thenCompose(closed -> copied);
        });
    }

    private void copyPart(RespClient server, String backup, long number, CompletableFuture<Void> copied) {
        ask(server, "RKV.BACKUP", "READ", backup, Long.toString(number))
                .thenCompose(part -> {
                    boolean isLast = part.isNull(); // The part must not stay in the heap while the client reads.
                    return send(out -> out.write(BackupStream.recordsOf(part))).thenApply(sent -> isLast);
                })
                .whenComplete((isLast, failure) -> {
                    if (failure != null) {
                        copied.completeExceptionally(failure);
                    } else if (isLast) {
                        copied.complete(null);
                    } else {
                        copyPart(server, backup, number + 1, copied);
                    }
                });
    }

    private CompletableFuture<RespValue> ask(RespClient server, String... command) {
        CompletableFuture<RespValue> result = server.send(command);
        Future<?> deadline = connection.eventLoop().schedule(server::close, PATIENCE_SECONDS, TimeUnit.SECONDS);
        return result.whenComplete((value, failure) -> deadline.cancel(false))
                .thenCompose(value -> value.isError()
                        ? CompletableFuture.failedFuture(new IOException(value.errorMessage()))
                        : CompletableFuture.completedFuture(value));
    }

    private interface Piece {
        void writeTo(RdbWriter out) throws IOException;
    }

    private CompletableFuture<Void> send(Piece piece) {
        try {
            if (file == null) {
                unsent.write(("$EOF:" + mark + "\r\n").getBytes(StandardCharsets.US_ASCII));
                file = new RdbWriter(unsent, Map.of("redis-ver", RedisVersion.TEXT));
            }
            piece.writeTo(file);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
        Future<?> deadline =
                connection.eventLoop().schedule(connection::close, BackupStream.PATIENCE_SECONDS, TimeUnit.SECONDS);
        return connection.sendRaw(unsent.take()).whenComplete((sent, failure) -> deadline.cancel(false));
    }

    private void finish(RdbWriter out) throws IOException {
        out.finish();
        unsent.write(mark.getBytes(StandardCharsets.US_ASCII));
    }

    private void end(@Nullable Throwable failure) {
        Throwable cause = failure == null ? null : RespClient.causeOf(failure);
        if (cause != null && file == null) {
            String why = String.valueOf(cause.getMessage());
            reply.error(why.matches("[A-Z]+ .*") ? why : "TRYAGAIN " + why);
            connection.resumeInput();
            return;
        } else if (cause != null) {
            LOG.warn("{}: the RDB file is incomplete: {}", connection, cause.toString());
        }
        connection.closeAfterReplies();
        reply.none();
    }

    /** Keeps no buffer while the client reads. */
    private static final class Unsent extends ByteArrayOutputStream {
        byte[] take() {
            byte[] bytes = count == buf.length ? buf : toByteArray();
            buf = new byte[0];
            count = 0;
            return bytes;
        }
    }
}
