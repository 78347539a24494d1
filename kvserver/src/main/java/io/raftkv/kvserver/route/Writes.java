package io.raftkv.kvserver.route;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.kvserver.apply.AcrossEntries;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.Footprint;
import io.raftkv.kvserver.apply.TransactionPart;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Calls;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.plain.AcrossWork;
import io.raftkv.kvserver.shard.AbsentKeys;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.delivery.ShardWrite;
import io.raftkv.kvserver.shard.delivery.ShardWrite.Encoder;
import io.raftkv.kvserver.shard.request.KeyUse;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.kvserver.shard.request.TriedWrite;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Builds the writes of all routes: it checks their numbers and their level, and names what the shard must know before it proposes them.
 *
 * <p>Threads: any.
 */
public final class Writes {
    /** The number of a write in a session, which executes it once. */
    public record Turn(SessionToken session, long sequence, long ackedBelow) {
        /** Creates the turn of a session whose earlier writes have all ended. */
        public Turn(SessionToken session, long sequence) {
            this(session, sequence, sequence);
        }
    }

    private final ShardTable table;
    private final Limits limits;
    private final UpgradeGate levels;

    Writes(ShardTable table, Limits limits, UpgradeGate levels) {
        this.table = table;
        this.limits = limits;
        this.levels = levels;
    }

    /**
     * Returns a command of a cluster client.
     *
     * @param keys all in {@code slot}; none if the write must wait for all earlier commands of its connection
     * @param turn null if the write is executed as often as it is proposed
     */
    public ShardWrite command(Command command, byte[][] args, int slot, Key[] keys, @Nullable Turn turn)
            throws CommandException {
        int level = levels.check(command);
        RequestSize size = RequestSize.of(args);
        if (turn == null) {
            boolean needsMemory = keys.length > 0 && command.needsMemory();
            Encoder encoder = () -> CommandEncoder.encode(command, level, args, limits);
            return new ShardWrite(ShardTask.BY_SLOT, slot, keys, command.usesSlot(), size, needsMemory, null, encoder);
        }
        long session = numberOf(turn);
        Encoder encoder =
                () -> CommandEncoder.encodeOnce(command, level, args, limits, session, turn.sequence, turn.ackedBelow);
        return new ShardWrite(
                turn.session.shard(), slot, keys, command.usesSlot(), size, command.needsMemory(), null, encoder);
    }

    /** Returns a command that is executed when its keys have something for it. */
    Bytes waiting(Queued command, @Nullable Turn turn) throws CommandException {
        int level = levels.check(command.command());
        return turn == null
                ? CommandEncoder.encode(command.command(), level, command.args(), limits)
                : CommandEncoder.encodeOnce(command, level, limits, numberOf(turn), turn.sequence);
    }

    /** See {@link CommandEncoder#pipelineOnce}. */
    ShardWrite pipeline(int shard, int slot, List<Queued> commands, Turn turn) throws CommandException {
        int level = levelOf(commands);
        long session = numberOf(turn);
        Encoder encoder =
                () -> CommandEncoder.pipelineOnce(level, isInOneDatabase(), commands, limits, session, turn.sequence);
        RequestSize size =
                commands.size() == 1 ? RequestSize.of(commands.get(0).args()) : RequestSize.of(List.of(), commands);
        return new ShardWrite(shard, slot, ShardWrite.NO_KEYS, true, size, needsMemory(commands), null, encoder);
    }

    /**
     * Returns a transaction in one shard.
     *
     * @param shard as in {@link ShardTask}
     * @param turn null for a cluster client, whose other commands may pass the transaction if they have other keys
     */
    ShardWrite transaction(int shard, int slot, List<Watched> watched, List<Queued> commands, @Nullable Turn turn)
            throws CommandException {
        int level = levelOf(commands);
        RequestSize size = RequestSize.of(watched, commands);
        long session = turn == null ? 0 : numberOf(turn);
        Encoder encoder = turn == null
                ? () -> CommandEncoder.transaction(level, versions(shard, watched), commands, limits)
                : () -> CommandEncoder.transactionOnce(
                        level, isInOneDatabase(), versions(shard, watched), commands, limits, session, turn.sequence);
        Key[] keys = turn != null || size.isLarge() ? ShardWrite.NO_KEYS : keysOf(watched, commands);
        boolean usesSlot = keys.length == 0
                || commands.stream().anyMatch(queued -> queued.command().usesSlot());
        return new ShardWrite(shard, slot, keys, usesSlot, size, needsMemory(commands), null, encoder);
    }

    /**
     * Returns the try of some writes. It must end before they get a number in a session: the repetition of a write that was executed could look
     * like one that changes nothing.
     *
     * @param shard as in {@link ShardTask}
     */
    ShardTask tried(int shard, int slot, List<Watched> watched, List<Queued> commands, long maxReplyBytes)
            throws CommandException {
        List<Watched> versions = watched.isEmpty() ? watched : versions(shard, watched);
        TriedWrite tried = new TriedWrite(versions, commands, levelOf(commands), Calls.NOT_SHARED, maxReplyBytes);
        return ShardTask.readShard(
                        slot, commands.isEmpty() ? 0 : commands.get(0).database(), tried)
                .inShard(shard);
    }

    /** Returns the try of writes on the cluster's keys, in any hash slots of one shard. It waits for their locks. */
    ShardTask tried(int shard, AcrossWork.Try work) throws CommandException {
        List<Queued> commands = work.commands();
        TriedWrite tried = new TriedWrite(
                versions(shard, work.watched()), commands, levelOf(commands), work.database(), work.mostBytes());
        return ShardTask.readShard(ShardTask.NO_SLOT, 0, tried)
                .inShard(shard)
                .using(KeyUse.waiting(Footprint.of(work.watched(), commands)));
    }

    /** Returns a part of a transaction across shards. */
    ShardWrite part(int shard, TransactionPart part, boolean mayWait, Turn turn) throws CommandException {
        int level = levelOf(part.commands());
        long session = numberOf(turn);
        Encoder encoder = () -> AcrossEntries.part(
                level,
                new TransactionPart(part.terms(), versions(shard, part.watched()), part.commands()),
                limits,
                session,
                turn.sequence);
        return new ShardWrite(
                shard,
                ShardTask.NO_SLOT,
                ShardWrite.NO_KEYS,
                true,
                RequestSize.of(part.watched(), part.commands()),
                needsMemory(part.commands()),
                new KeyUse(part.footprint(), shard != part.terms().home(), mayWait),
                encoder);
    }

    /** Returns the level for an entry with some commands. */
    int levelOf(List<Queued> commands) throws CommandException {
        for (Queued queued : commands) {
            levels.check(queued.command());
        }
        return levels.level();
    }

    /** Returns the number of the session of a turn. */
    long numberOf(Turn turn) throws CommandException {
        if (!SessionCommand.areNumbers(turn.sequence, turn.ackedBelow)) {
            throw new CommandException("ERR the number of the command is not valid");
        }
        return numberOf(turn.session);
    }

    /** Returns the number of a session in its group. Returns 0, which is never a session, if that is an earlier group of the shard. */
    public long numberOf(SessionToken session) {
        ShardGroup group = table.group(session.shard());
        // Without a replica here, another server checks the group.
        return group == null || group.group().id() == session.group() ? session.session() : 0;
    }

    /** See {@link AbsentKeys#versions}. */
    private List<Watched> versions(int shard, List<Watched> watched) {
        ShardGroup group = table.group(shard);
        return AbsentKeys.versions(group == null ? null : group.absentKeys(), watched);
    }

    private Key[] keysOf(List<Watched> watched, List<Queued> commands) throws CommandException {
        Set<Key> keys = new LinkedHashSet<>();
        for (Queued queued : commands) {
            keys.addAll(List.of(queued.command().keys(queued.args(), limits)));
        }
        watched.forEach(key -> keys.add(key.key()));
        return keys.toArray(Key[]::new);
    }

    private boolean isInOneDatabase() {
        return table.state().databases() == DatabaseLayout.SPREAD;
    }

    private static boolean needsMemory(List<Queued> commands) {
        for (Queued queued : commands) {
            if (queued.command().needsMemory()) {
                return true;
            }
        }
        return false;
    }
}
