package io.raftkv.kvserver.plain;

import io.raftkv.kvserver.apply.Sharing;
import io.raftkv.kvserver.apply.TransactionId;
import io.raftkv.kvserver.apply.TransactionPart;
import io.raftkv.kvserver.apply.TransactionPart.Terms;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.shard.KeyStamps.Stamp;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.protocol.KeySlot;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ShardWork} on the cluster's keys in any hash slots:
 *
 * <pre>
 * PART session sequence waits ms terms count watched* command*   executes or locks a part of a transaction
 * TRYPART bytes database count watched* command*                 executes writes as a read, if they change nothing
 * FINISH commits id                                              ends a lock
 * FORGET id*                                                     drops commits at their home
 * SETTLE id                                                      returns 1 if the home has committed; otherwise it never will
 * LOOK bytes stamped term newest present command*                reads, unless the keys still have this stamp
 * WALK position command                                          visits the keys from a position to the end of the shard's slots
 * SHARE session sequence database step run                       takes a step of sharing a database
 * SCRIPT digest                                                  returns the text of a script, or null
 *
 * terms = id patience database pipeline count shard*
 * id    = group session sequence
 * </pre>
 *
 * <p>Threads: immutable.
 */
public sealed interface AcrossWork extends ShardWork {
    /** The longest time for which a transaction keeps its locks without an end, and for which it stops a migration. */
    int MAX_MS = 600_000;

    /** Adds the arguments behind the number of the shard. */
    void writeTo(WorkWriter out);

    @Override
    default byte[][] toArgs(int shard) {
        WorkWriter out = new WorkWriter();
        writeTo(out.text("RKV.FORWARD").number(shard));
        return out.args.toArray(byte[][]::new);
    }

    @Override
    default boolean isWrite() {
        return this instanceof Part || this instanceof Share;
    }

    /**
     * See {@link AcrossEntries#part}.
     *
     * @param mayWait whether the part waits for the locks of others
     * @param keepSlotsMs for how long the shard begins no batch of a migration
     */
    record Part(SessionToken session, long sequence, boolean mayWait, int keepSlotsMs, TransactionPart part)
            implements AcrossWork {
        /** Only the commit, which has the number of the transaction. Without the result of a lock, the transaction ends unexecuted. */
        @Override
        public boolean mayAskForResult() {
            return part.terms().id().equals(new TransactionId(session.group(), session.session(), sequence))
                    && !part.commands().isEmpty();
        }

        @Override
        public void writeTo(WorkWriter out) {
            Terms terms = part.terms();
            out.text("PART").session(session, sequence).flag(mayWait).number(keepSlotsMs);
            out.id(terms.id()).number(terms.patienceMs()).number(terms.database());
            out.flag(terms.isPipeline()).number(terms.shards().size());
            terms.shards().forEach(out::number);
            out.watched(part.watched());
            out.commands(part.commands());
        }

        private static Part read(WorkReader in) throws CommandException {
            return new Part(
                    in.session(),
                    in.number(Long.MAX_VALUE),
                    in.flag(),
                    (int) in.number(MAX_MS),
                    new TransactionPart(terms(in), in.watched(true), in.commandsOfClusterKeys()));
        }

        private static Terms terms(WorkReader in) throws CommandException {
            TransactionId id = in.id();
            int patienceMs = (int) in.number(MAX_MS);
            int database = (int) in.number(PlainDatabases.COUNT - 1);
            boolean isPipeline = in.flag();
            List<Integer> shards = new ArrayList<>();
            for (long left = in.number(KeySlot.SLOTS); left > 0; left--) {
                shards.add((int) in.number(KeySlot.SLOTS - 1));
            }
            if (shards.isEmpty() || shards.size() > 1 && !SessionCommand.areNumbers(id.sequence(), id.sequence())) {
                throw WorkReader.malformed();
            }
            return new Terms(id, shards, patienceMs, database, isPipeline);
        }
    }

    /**
     * Like {@link ShardWork.Try}, for writes whose only part is in this shard.
     *
     * @param database see {@link Terms#database}
     */
    record Try(long mostBytes, int database, List<Watched> watched, List<Queued> commands) implements AcrossWork {
        @Override
        public void writeTo(WorkWriter out) {
            out.text("TRYPART").number(mostBytes).number(database).watched(watched);
            out.commands(commands);
        }
    }

    record Finish(boolean commits, TransactionId id) implements AcrossWork {
        @Override
        public void writeTo(WorkWriter out) {
            out.text("FINISH").flag(commits).id(id);
        }
    }

    record Forget(List<TransactionId> ids) implements AcrossWork {
        @Override
        public void writeTo(WorkWriter out) {
            out.text("FORGET");
            ids.forEach(out::id);
        }
    }

    record Settle(TransactionId id) implements AcrossWork {
        @Override
        public void writeTo(WorkWriter out) {
            out.text("SETTLE").id(id);
        }
    }

    /**
     * Executes reads when their keys have no locks. The result is {@code [term, newest, present, replies]}, with null replies if the stamp is
     * the known one. The replies are those of {@link ShardWork.Read}, and so are the errors.
     *
     * @param known null if no stamp is needed
     */
    record Look(long mostBytes, @Nullable Stamp known, List<Queued> commands) implements AcrossWork {
        @Override
        public void writeTo(WorkWriter out) {
            Stamp stamp = known == null ? Stamp.NONE : known;
            out.text("LOOK").number(mostBytes).flag(known != null);
            out.number(stamp.term()).number(stamp.newest()).number(stamp.present());
            out.commands(commands);
        }

        private static Look read(WorkReader in) throws CommandException {
            long mostBytes = in.number(Long.MAX_VALUE);
            boolean isStamped = in.flag();
            Stamp stamp = new Stamp(in.number(Long.MAX_VALUE), in.number(Long.MAX_VALUE), in.number(Long.MAX_VALUE));
            return new Look(mostBytes, isStamped ? stamp : null, in.commandsOfClusterKeys());
        }

        public static RespValue result(Stamp stamp, RespValue replies) {
            return RespValue.array(
                    RespValue.integer(stamp.term()),
                    RespValue.integer(stamp.newest()),
                    RespValue.integer(stamp.present()),
                    replies);
        }

        public static Stamp stampIn(RespValue result) {
            List<RespValue> row = result.asRow(4);
            return new Stamp(
                    row.get(0).asLong(), row.get(1).asLong(), row.get(2).asLong());
        }

        public static RespValue repliesIn(RespValue result) {
            return result.asRow(4).get(3);
        }
    }

    /**
     * Executes a part of SCAN, KEYS or DBSIZE. The result is {@code [next position, reply]}.
     *
     * @param command with its name
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Walk(long position, byte[][] command) implements AcrossWork {
        @Override
        public void writeTo(WorkWriter out) {
            out.text("WALK").number(position).args.addAll(Arrays.asList(command));
        }
    }

    record FindScript(String digest) implements AcrossWork {
        @Override
        public void writeTo(WorkWriter out) {
            out.text("SCRIPT").text(digest);
        }
    }

    /** See {@link Sharing#encode}. */
    record Share(SessionToken session, long sequence, int database, Sharing.Step step, long run) implements AcrossWork {
        @Override
        public void writeTo(WorkWriter out) {
            out.text("SHARE").session(session, sequence);
            out.number(PlainDatabases.forClients(database))
                    .number(step.ordinal())
                    .number(run);
        }
    }

    /** Reads this or any other {@link ShardWork}, from the arguments of RKV.FORWARD. Any client may have sent them. */
    static ShardWork parse(byte[][] args, Limits limits) throws CommandException {
        WorkReader in = new WorkReader(args, limits);
        AcrossWork work = switch (CommandSpec.lowerCase(in.next())) {
            case "part" -> Part.read(in);
            case "trypart" ->
                new Try(
                        in.number(Read.SMALL_BYTES),
                        (int) in.number(PlainDatabases.COUNT - 1),
                        in.watched(true),
                        in.commandsOfClusterKeys());
            case "finish" -> new Finish(in.flag(), in.id());
            case "forget" -> {
                List<TransactionId> ids = new ArrayList<>();
                while (!in.isAtEnd()) {
                    ids.add(in.id());
                }
                yield new Forget(ids);
            }
            case "settle" -> new Settle(in.id());
            case "script" -> new FindScript(CommandSpec.lowerCase(in.next()));
            case "look" -> Look.read(in);
            case "walk" -> new Walk(in.number(Position.END - 1), in.rest());
            case "share" ->
                new Share(
                        in.session(),
                        in.number(Long.MAX_VALUE),
                        PlainDatabases.inEngine((int) in.number(PlainDatabases.COUNT - 1)),
                        Sharing.Step.values()[(int) in.number(Sharing.Step.values().length - 1)],
                        in.number(Long.MAX_VALUE));
            default -> null;
        };
        if (work == null) {
            return FeedWork.parse(args, limits);
        }
        in.end();
        return work;
    }
}
