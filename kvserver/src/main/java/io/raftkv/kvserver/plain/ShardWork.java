package io.raftkv.kvserver.plain;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.pubsub.TrackedClient;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.protocol.WriteStop;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What the leader of a shard does for the clients of another server. The arguments of {@code RKV.FORWARD} behind the number of the shard are:
 *
 * <pre>
 * OPEN                                       opens a session
 * READ bytes command*                        reads one database, if the reply has at most so many bytes
 * WRITE session sequence command*            executes commands in their order
 * EXEC session sequence count watched* command*   executes a transaction
 * TRY bytes count watched* command*          executes writes as a read, if they change nothing
 * ONCE session sequence acked command        executes a write of a cluster client, see ForeignWrites
 * ADMIT session                              creates a session with this number, unless it exists
 * FIX command                                replaces arguments that mean the present state, before a command waits
 * WAIT id session sequence repeated waited ms command   executes a command as soon as its keys have something for it
 * END id                                     ends the waiting
 * LEFT id                                    the same, for a client that has gone
 * ALL argument*                              executes the part of one shard of a command for all shards
 * EVERY slots argument*                      the same, with the slots that the shard serves
 * COUNT                                      counts the keys of all databases
 * STOP owner lease                           adds or renews a write stop
 * RESUME owner                               ends write stops
 * TRACK noloop prefix*                       turns on CLIENT TRACKING for the client of this connection; BCAST if there are prefixes
 *
 * command = database count argument*
 * watched = database key version
 * </pre>
 *
 * <p>The result is an array of replies. It is shorter than the list of commands if the reply would be large. {@code AcrossWork} has
 * further kinds.
 *
 * <p>Threads: immutable.
 */
public interface ShardWork {
    /** Opens a session. */
    record Open() implements ShardWork {}

    /**
     * Executes commands that only read, in one database.
     *
     * @param mostBytes the memory that is reserved for the reply. If the first command needs more, the result is an error that names the
     *     bytes, see {@link #bytesOfLarge}
     */
    record Read(long mostBytes, List<Queued> commands) implements ShardWork {
        /** A reply of this size needs no reserved memory. */
        static final long SMALL_BYTES = 1 << 20;

        private static final String LARGE = "LARGE";

        /** Returns the result if the reply needs {@code bytes} of memory. */
        public static RespValue large(long bytes) {
            return RespValue.error(LARGE + " " + bytes);
        }

        /** Returns the bytes that {@link #large} has named, or 0 for another result. */
        public static long bytesOfLarge(RespValue result) {
            return result instanceof RespValue.Error error && error.code().equals(LARGE)
                    ? Long.parseLong(error.message().substring(LARGE.length() + 1))
                    : 0;
        }
    }

    /** Executes commands once, see {@link io.raftkv.kvserver.apply.CommandEncoder#pipelineOnce}. */
    record Write(SessionToken session, long sequence, List<Queued> commands) implements ShardWork {}

    /** See {@link io.raftkv.kvserver.shard.request.TriedWrite}. It has no session, because it has no effect. */
    record Try(long mostBytes, List<Watched> watched, List<Queued> commands) implements ShardWork {}

    /** Executes a write in database 0 once. The result is its reply, not an array. */
    record Once(SessionToken session, long sequence, long ackedBelow, Queued command) implements ShardWork {}

    /** Creates a session whose number the sender has chosen. This uses its first sequence number. */
    record Admit(SessionToken session) implements ShardWork {}

    /** Executes a transaction once. The result is null if a watched key has changed. */
    record Exec(SessionToken session, long sequence, List<Watched> watched, List<Queued> commands)
            implements ShardWork {
        /** Returns the number of arguments of {@link #toArgs}. */
        public static long arguments(List<Watched> watched, List<Queued> commands) {
            long ofCommands = commands.stream()
                    .mapToLong(queued -> 2L + queued.args().length)
                    .sum();
            return 6 + 3L * watched.size() + ofCommands;
        }
    }

    /**
     * Executes a command once, as soon as its keys have something for it. The result is null if the time is over, or if another client has
     * been quicker. It arrives in a push message, so that other work does not wait behind it.
     *
     * @param id of the waiting command, unique among those of its connection
     * @param session unused if the command only reads
     * @param isRepeated whether an earlier request for the same write may still wait, because its connection was lost
     * @param waitedMs how long the client has waited already, perhaps at another leader. It decides the place among the others
     */
    record Wait(
            long id,
            SessionToken session,
            long sequence,
            boolean isRepeated,
            long waitedMs,
            long timeoutMs,
            Queued command)
            implements ShardWork {}

    /** Returns the arguments of a command, without those that mean the present state. */
    record Fix(Queued command) implements ShardWork {}

    /** See {@link Waiter#end}. */
    record End(long id, boolean hasClientGone) implements ShardWork {}

    /**
     * Executes a command that all shards must execute, such as FLUSHALL or SCRIPT LOAD. It must not matter how often.
     *
     * @param command with its name
     * @param wanted see {@link io.raftkv.kvserver.apply.SlotEntries#reporting}; null for the plain result
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record ForAllShards(byte[][] command, @Nullable BitSet wanted) implements ShardWork {}

    /** Returns for each database the number of keys, and of those with a deadline. */
    record Count() implements ShardWork {}

    /** See {@link io.raftkv.kvserver.apply.StopEntries#stop}. */
    record Stop(String owner, long leaseMs) implements ShardWork {
        public static final long MAX_LEASE_MS = TimeUnit.DAYS.toMillis(1);
    }

    /** See {@link io.raftkv.kvserver.apply.StopEntries#resume}. */
    record Resume(String owner) implements ShardWork {}

    /** Sends the invalidations for one client, who alone uses the connection. They are the same messages as for a client with protocol 3. */
    record Track(TrackedClient.Options options) implements ShardWork {}

    /** Returns the size of the largest result that the sender accepts. */
    default long mostBytes() {
        return Long.MAX_VALUE;
    }

    /** Returns whether the work changes data, so that its outcome matters if there is no reply. */
    default boolean isWrite() {
        return this instanceof Write
                || this instanceof Once
                || this instanceof Exec
                || this instanceof ForAllShards
                || this instanceof Wait wait && wait.command().command().isWrite();
    }

    /** Returns whether the work is a write in a session whose result goes to a client, and is never an empty array. See {@link SessionCall}. */
    default boolean mayAskForResult() {
        return this instanceof Write write && !write.commands().isEmpty()
                || this instanceof Exec exec && !exec.commands().isEmpty()
                || this instanceof Wait && isWrite();
    }

    /** More than anybody waits. Its nanoseconds are a number of 64 bits. */
    long MAX_WAITED_MS = TimeUnit.DAYS.toMillis(36_500);

    /** Returns the arguments for another server. */
    default byte[][] toArgs(int shard) {
        WorkWriter out = new WorkWriter();
        out.text("RKV.FORWARD").number(shard);
        if (this instanceof Read read) {
            out.text("READ").number(read.mostBytes()).commands(read.commands());
        } else if (this instanceof Write write) {
            out.text("WRITE").session(write.session(), write.sequence()).commands(write.commands());
        } else if (this instanceof Try tried) {
            out.text("TRY").number(tried.mostBytes()).watched(tried.watched());
            out.commands(tried.commands());
        } else if (this instanceof Once once) {
            out.text("ONCE")
                    .session(once.session(), once.sequence())
                    .number(once.ackedBelow())
                    .commands(List.of(once.command()));
        } else if (this instanceof Admit admit) {
            out.text("ADMIT").args.add(admit.session().text());
        } else if (this instanceof Exec exec) {
            out.text("EXEC").session(exec.session(), exec.sequence()).watched(exec.watched());
            out.commands(exec.commands());
        } else if (this instanceof Wait wait) {
            out.text("WAIT").number(wait.id()).session(wait.session(), wait.sequence());
            out.flag(wait.isRepeated())
                    .number(wait.waitedMs())
                    .number(wait.timeoutMs())
                    .commands(List.of(wait.command()));
        } else if (this instanceof Fix fix) {
            out.text("FIX").commands(List.of(fix.command()));
        } else if (this instanceof End end) {
            out.text(end.hasClientGone() ? "LEFT" : "END").number(end.id());
        } else if (this instanceof ForAllShards part) {
            BitSet wanted = part.wanted();
            if (wanted == null) {
                out.text("ALL");
            } else {
                out.text("EVERY").args.add(wanted.toByteArray());
            }
            out.args.addAll(Arrays.asList(part.command()));
        } else if (this instanceof Count) {
            out.text("COUNT");
        } else if (this instanceof Stop stop) {
            out.text("STOP").args.add(stop.owner().getBytes(StandardCharsets.UTF_8));
            out.number(stop.leaseMs());
        } else if (this instanceof Resume resume) {
            out.text("RESUME").args.add(resume.owner().getBytes(StandardCharsets.UTF_8));
        } else if (this instanceof Track track) {
            TrackedClient.Options options = track.options();
            out.text("TRACK").flag(options.noLoop());
            out.args.addAll(options.prefixes());
        } else {
            out.text("OPEN");
        }
        return out.args.toArray(byte[][]::new);
    }

    /** Reads the arguments behind the number of the shard. Any client may have sent them. */
    static ShardWork parse(byte[][] args, Limits limits) throws CommandException {
        WorkReader in = new WorkReader(args, limits);
        String kind = new String(in.next(), StandardCharsets.ISO_8859_1).toUpperCase(Locale.ROOT);
        switch (kind) {
            case "OPEN" -> {
                in.end();
                return new Open();
            }
            case "ALL", "EVERY" -> {
                BitSet wanted = kind.equals("ALL") ? null : BitSet.valueOf(in.next());
                return new ForAllShards(in.rest(), wanted);
            }
            case "ONCE" -> {
                return new Once(
                        in.session(), in.number(Long.MAX_VALUE), in.number(Long.MAX_VALUE), in.writeOfCluster());
            }
            case "ADMIT" -> {
                SessionToken session = in.session();
                in.end();
                return new Admit(session);
            }
            case "COUNT" -> {
                in.end();
                return new Count();
            }
            case "STOP", "RESUME" -> {
                String owner = new String(in.next(), StandardCharsets.UTF_8);
                ShardWork work =
                        kind.equals("STOP") ? new Stop(owner, in.number(Stop.MAX_LEASE_MS)) : new Resume(owner);
                in.end();
                if (!WriteStop.isOwner(owner) && !work.equals(new Resume(""))) {
                    throw WorkReader.malformed();
                }
                return work;
            }
            case "TRACK" -> {
                boolean noLoop = in.flag();
                List<byte[]> prefixes = in.isAtEnd() ? List.of() : List.of(in.rest());
                return new Track(new TrackedClient.Options(0, !prefixes.isEmpty(), false, false, noLoop, prefixes));
            }
            case "READ" -> {
                return new Read(in.number(Long.MAX_VALUE), in.commands());
            }
            case "TRY" -> {
                return new Try(in.number(Read.SMALL_BYTES), in.watched(false), in.commands());
            }
            case "WRITE" -> {
                return new Write(in.session(), in.number(Long.MAX_VALUE), in.commands());
            }
            case "EXEC" -> {
                return new Exec(in.session(), in.number(Long.MAX_VALUE), in.watched(false), in.commands());
            }
            case "WAIT" -> {
                long id = in.number(Long.MAX_VALUE);
                SessionToken session = in.session();
                long sequence = in.number(Long.MAX_VALUE);
                boolean isRepeated = in.flag();
                long waitedMs = in.number(MAX_WAITED_MS);
                long timeoutMs = in.number(Long.MAX_VALUE);
                return new Wait(id, session, sequence, isRepeated, waitedMs, timeoutMs, in.blockingCommand());
            }
            case "FIX" -> {
                return new Fix(in.blockingCommand());
            }
            case "END", "LEFT" -> {
                long id = in.number(Long.MAX_VALUE);
                in.end();
                return new End(id, kind.equals("LEFT"));
            }
            default -> throw WorkReader.malformed();
        }
    }
}
