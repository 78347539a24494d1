package io.raftkv.kvserver.apply;

import io.raftkv.access.MissingRight;
import io.raftkv.access.User;
import io.raftkv.kvserver.apply.CommandLog.Observer;
import io.raftkv.kvserver.apply.CommandLog.ScriptListener;
import io.raftkv.kvserver.apply.WriteAttempts.Undo;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Callee;
import io.raftkv.kvserver.command.Calls;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.kvserver.command.ScriptCaller;
import io.raftkv.kvserver.command.key.KeylessCommands;
import io.raftkv.kvserver.command.key.MessageCommands;
import io.raftkv.kvserver.command.script.ScriptRights;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.LimitException;
import io.raftkv.kvserver.engine.Meter;
import io.raftkv.kvserver.engine.TooManyStepsException;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.script.Scripts;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotRange;
import io.raftkv.protocol.WrongShard;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.MemoryState;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes writes of one entry of the log: single commands, those of a transaction or a pipeline, and those that scripts call. Each
 * write runs to its end or changes nothing. {@link EarlyExecution} takes the entries before {@link Feature#WHOLE_WRITES}.
 *
 * <p>Threads: the loop of the shard.
 */
sealed class Execution permits EarlyExecution, PartExecution {
    /** A write with more bytes is too long for the loop, whatever its keys contain. */
    private static final int QUICK_WRITE_BYTES = 1 << 20;

    /** A reply exists as objects, and encoded. */
    private static final int REPLY_COPIES = 2;

    final CommandLog log;
    final Engine engine;
    private final EntryInfo entry;
    final int level;
    private final Allowance allowance;

    /** Null if no observer needs the changes. */
    private final @Nullable Observer observer;

    /** Whether commands that use several databases are refused. */
    private boolean isInOneDatabase;

    /** The memory of the servers, for the present command, transaction or script. */
    private MemoryState memory = MemoryState.FREE;

    /** Whether the present command is the whole write. */
    private boolean isSingle;

    /** Whether the present command was called by a script. */
    boolean isInScript;

    Execution(
            CommandLog log,
            EntryInfo entry,
            int level,
            Allowance allowance,
            Engine engine,
            @Nullable Observer observer) {
        this.log = log;
        this.entry = entry;
        this.level = level;
        this.allowance = allowance;
        this.engine = engine;
        this.observer = observer;
    }

    /** Returns whether this object can execute a further write. */
    @SuppressWarnings("ReferenceEquality") // An equal object only costs a new execution.
    final boolean isFor(EntryInfo ofWrite, int itsLevel, Allowance allowed, Engine data, @Nullable Observer active) {
        return entry == ofWrite && level == itsLevel && allowance == allowed && engine == data && observer == active;
    }

    private static Queued call(int level, int number, int database, byte[][] args) {
        Command command = DataCommands.find(number);
        if (command == null) {
            throw CommandLog.unknown(level, number);
        }
        return new Queued(database, command, args);
    }

    final Queued decode(byte[] encoded) {
        return decode(encoded, level, log);
    }

    static Queued decode(byte[] encoded, int level, CommandLog log) {
        return decode(new LoggedCommand.Reader(Bytes.wrap(encoded)), level, log);
    }

    private static Queued decode(LoggedCommand.Reader in, int level, CommandLog log) {
        in.u8();
        int number = in.varint();
        int database = in.varint();
        log.arguments.takeNested(in);
        return call(level, number, database, in.args());
    }

    /** Returns the cluster time of the commands. */
    long timeMs() {
        return entry.clusterTimeMs();
    }

    /** Returns the index from which the random numbers of commands follow. */
    long seedIndex() {
        return entry.index();
    }

    /** See {@link Calls#sharedDatabase}. */
    int sharedDatabase() {
        return Calls.NOT_SHARED;
    }

    /** Returns the limits of the next write. */
    Allowance allowed() {
        return log.growth.isTooFast() ? allowance.with(MemoryState.EXHAUSTED) : allowance;
    }

    /** Returns how much the writes of the entry may add together, see {@link EntryGrowth}. */
    long maxGrowth() {
        return allowance.bytes();
    }

    /** Returns the memory that a command may take, see {@link Args#maxBytes}. */
    long maxBytes() {
        return allowance.bytes();
    }

    /** Returns what limits the whole write, see {@link Calls#meter}. */
    @Nullable
    Meter meter() {
        return log.writes.meter();
    }

    /** Returns a sum that grows with each step of the write. */
    long steps() {
        return log.writes.meter().steps();
    }

    void step(long count) {
        log.writes.meter().step(count);
    }

    /** @param length the bytes of the command in the log */
    RespValue command(int number, int database, byte[][] args, int length) {
        isInOneDatabase = false;
        Queued call = call(level, number, database, args);
        RespValue refusal = gate(call);
        return refusal != null ? refusal : unmistakable(Objects.requireNonNull(alone(call, length, true)));
    }

    /** Returns the hash slot of a command of a cluster client, or -1. */
    private static int slotOf(Queued call) {
        int key = call.database() == 0 ? call.command().firstKey(call.args()) : -1;
        return key < 0 ? -1 : KeySlot.of(call.args()[key]);
    }

    private @Nullable RespValue gate(Queued call) {
        if (call.database() != 0) {
            return log.sharing().refusal(call);
        }
        return log.ownership().hasGate(level) || !log.transactions().locked().isEmpty() ? gate(slotOf(call)) : null;
    }

    /**
     * Returns the refusal of a hash slot that the shard does not serve, or null. Any lock in the slot refuses the write too, because the
     * pipelined writes of a slot keep their order.
     */
    private @Nullable RespValue gate(int slot) {
        Ownership ownership = log.ownership();
        SlotRange owner = slot >= 0 && ownership.hasGate(level) ? ownership.elsewhere(slot) : null;
        if (owner != null) {
            return WrongShard.of(owner);
        }
        return slot >= 0 && log.transactions().locked().touches(slot) ? AcrossEntries.LOCKED : null;
    }

    /** Returns whether the server of the client must look for a script in the other shards. Cluster clients get NOSCRIPT. */
    final boolean lacksScript(Queued call) {
        return call.command().isScript()
                && Feature.SCRIPT_SEARCH.isIn(level)
                && (call.database() != 0 || sharedDatabase() != Calls.NOT_SHARED)
                && ScriptDigests.lacks(log.scripts(), call);
    }

    /** A script can return any error. If that looked like a refusal, the script would be executed again. */
    private RespValue unmistakable(RespValue reply) {
        return WrongShard.parse(reply) != null && log.ownership().hasGate(level)
                ? RespValue.error("ERR " + reply.errorMessage())
                : reply;
    }

    /** Executes a command that is no part of a unit. Returns null if it takes long and may not. */
    @Nullable
    RespValue alone(Queued call, int length, boolean mayBeLong) {
        Command command = call.command();
        if (command.needsMemory() && log.growth.isTooFast()) {
            return Errors.NO_MEMORY_REPLY;
        }
        // Some commands are allowed above maxmemory, and add rows. As a unit, such a command is undone if it has grown.
        boolean isUnit = command.isScript()
                || allowance.memory() == MemoryState.EXHAUSTED
                        && command.isWrite()
                        && Feature.GROWTH_AT_THE_LIMIT.isIn(level);
        return isUnit
                ? whole(command.spec().name(), Undo.AT_LIMIT, length, mayBeLong, () -> execute(call))
                : whole(command.spec().name(), Undo.NEVER, length, mayBeLong, () -> executeSingle(call));
    }

    /** Without a savepoint, a command must have room for its result before its first change. */
    private RespValue executeSingle(Queued call) {
        if (Feature.KEPT_RESULTS.isIn(level) && call.command().returnsValue(call.args())) {
            log.writes.meter().expectResult();
        }
        isSingle = true;
        try {
            return execute(call);
        } finally {
            isSingle = false;
        }
    }

    final @Nullable RespValue whole(String name, Undo undo, long length, boolean mayBeLong, Supplier<RespValue> body) {
        Allowance allowed = allowed();
        memory = allowed.memory();
        log.feed.beginWrite();
        log.writes.meter().countPadding(Feature.PADDED_ARRAYS.isIn(level));
        WriteAttempts.Write write = new WriteAttempts.Write(
                name, undo, length > QUICK_WRITE_BYTES, undo == Undo.NEVER ? body : () -> held(body.get()));
        RespValue reply = mayBeLong
                ? log.writes.execute(write, allowed, bytesLeft(allowed), engine)
                : log.writes.executeQuickly(write, allowed, engine);
        if (reply != null) {
            Meter meter = log.writes.meter();
            log.steps += meter.steps() + log.writes.besideSteps();
            log.grew(meter.grown());
            log.reportCounts();
        }
        return reply;
    }

    /** A write leaves the peak of the shard's open commits. If one of them did not fit, no later entry could make room for it. */
    private long bytesLeft(Allowance allowed) {
        return allowed.bytesLeft(log.addedBytes()) - log.transactions().peakBytes();
    }

    /** Ends a write whose result could not be delivered, if it can be undone or has changed nothing. */
    private RespValue held(RespValue result) {
        if (log.writes.meter().peakBytes() > WriteAttempts.QUICK_BYTES && Feature.KEPT_RESULTS.isIn(level)) {
            log.writes.meter().holdResult(ReplySize.of(result), ReplySize.encoded(result));
        }
        return result;
    }

    /** Executes a command under the meter. */
    RespValue execute(Queued call) {
        try {
            return execute(call, Long.MAX_VALUE);
        } catch (LimitException e) {
            engine.listen(null); // The engine may still remove an empty value.
            log.changes.clear();
            throw e;
        }
    }

    /** Executes a command, and reports its effects. */
    RespValue execute(Queued call, long maxSteps) {
        CommandException refusal = isInOneDatabase ? PlainDatabases.refusal(call.command(), call.args()) : null;
        if (refusal != null) {
            return refusal.reply();
        }
        log.sharing().check(call);
        RespValue reply = run(call, maxSteps);
        if (isSingle) {
            held(reply); // Before the checksum and the events, which only a savepoint could take back.
        }
        publish(call);
        log.checksum().add(reply, engine.size(), engine.bytes());
        if (call.command().isWrite()) {
            log.countWrite();
        }
        if (observer != null) {
            log.changes.report(observer, call.database(), call.command(), call.args());
            log.writes.countBeside(log.feed.takeSteps());
        }
        return reply;
    }

    /** Runs the function of a command in a transaction of the engine. */
    RespValue run(Queued call, long maxSteps) {
        Command command = call.command();
        engine.listen(observer == null ? null : log.changes);
        if (observer != null && command.isWrite()) {
            observer.executing(call.database(), command, call.args(), timeMs());
        }
        Tx tx = engine.begin(call.database(), entry.index(), timeMs(), maxSteps);
        RespValue reply = log.counts.run(command, tx, argsOf(call));
        engine.end();
        return reply;
    }

    private Args argsOf(Queued call) {
        long seed = seedIndex() * 0x9E3779B97F4A7C15L + log.place;
        boolean hasCalls = call.command().isScript() || call.command().number() == KeylessCommands.TIME;
        return new Args(
                call.args(), level, seed, hasCalls ? new ScriptCalls(call.database()) : null, maxBytes(), isInScript);
    }

    /** Returns the database of a command as its client has selected it, in the numbers of the engine. */
    private int databaseOfClient(Queued call) {
        return sharedDatabase() == Calls.NOT_SHARED ? call.database() : PlainDatabases.inEngine(sharedDatabase());
    }

    static boolean isMessage(Command command) {
        return command.number() == MessageCommands.PUBLISH || command.number() == MessageCommands.SHARD_PUBLISH;
    }

    private void publish(Queued call) {
        int number = call.command().number();
        ScriptListener listener = log.scriptListener();
        if (listener != null && isMessage(call.command())) {
            byte[] channel = call.args()[1];
            byte[] message = call.args()[2];
            log.whenKept(
                    (long) channel.length + message.length,
                    () -> listener.published(
                            databaseOfClient(call), number == MessageCommands.SHARD_PUBLISH, channel, message));
        }
    }

    /** @param length the bytes of the transaction in the log */
    RespValue transaction(boolean inOneDatabase, byte[][] args, int length) {
        isInOneDatabase = inOneDatabase;
        RespValue refusal = gate(slotOfTransaction(args));
        int first = 2 + 3 * (int) Decimal.valueOf(args[1]);
        for (int i = first; refusal == null && i < args.length && log.sharing().database() != 0; i++) {
            refusal = log.sharing().refusal(decode(args[i]));
        }
        if (refusal != null) {
            return refusal;
        }
        // The length of the entry limits the number of watched keys.
        Tx tx = engine.begin(0, entry.index(), entry.clusterTimeMs(), Long.MAX_VALUE);
        int at = 2;
        for (long watched = Decimal.valueOf(args[1]); watched > 0; watched--, at += 3) {
            tx.select((int) Decimal.valueOf(args[at]));
            if (log.sharing().isShared(tx.database())
                    || tx.version(Key.of(args[at + 1])) != Decimal.valueOf(args[at + 2])) {
                return RespValue.nullArray();
            }
        }
        return unit(Arrays.asList(args).subList(at, args.length), length);
    }

    /** Executes the commands of a transaction whose watched keys are unchanged. */
    RespValue unit(List<byte[]> commands, int length) {
        return Objects.requireNonNull(
                whole("exec", Undo.AT_LIMIT, length, true, () -> executeAll(commands, this::decode, Long.MAX_VALUE)));
    }

    /** All keys of a cluster client's transaction have one hash slot. Returns -1 without any. */
    private int slotOfTransaction(byte[][] args) {
        if (Decimal.valueOf(args[1]) > 0) {
            return Decimal.valueOf(args[2]) == 0 ? KeySlot.of(args[3]) : -1;
        }
        for (int at = 2; at < args.length; at++) {
            LoggedCommand.Reader head = new LoggedCommand.Reader(Bytes.wrap(args[at]), 1);
            head.varint();
            if (head.varint() != 0) {
                break; // A database of a client without cluster support.
            }
            int slot = slotOf(decode(args[at]));
            if (slot >= 0) {
                return slot;
            }
        }
        return -1;
    }

    /** @param maxReplyBytes larger replies end the write with {@link AcrossEntries#TOO_MUCH} */
    final <T> RespValue executeAll(List<T> commands, Function<T, Queued> decoder, long maxReplyBytes) {
        List<RespValue> replies = new ArrayList<>(commands.size());
        Meter meter = log.writes.meter();
        long replyBytes = 0;
        for (T command : commands) {
            Queued call = decoder.apply(command);
            if (lacksScript(call)) {
                throw new LimitException(ScriptDigests.MISSING.message());
            }
            RespValue reply = execute(call);
            replies.add(reply);
            meter.step(1);
            long bytes = reply == RespValue.ok() ? Long.BYTES : REPLY_COPIES * sizeOf(reply);
            meter.hold(bytes);
            replyBytes += bytes / REPLY_COPIES;
            if (replyBytes > maxReplyBytes) {
                throw new LimitException(AcrossEntries.TOO_MUCH + " the replies are too large");
            }
            log.place++;
        }
        return RespValue.array(replies);
    }

    /** Only the first command of a pipeline may take long. The pipeline ends before any other, and before a slot of another shard, and the client's server sends it again. */
    RespValue pipeline(boolean inOneDatabase, LoggedCommand.Reader in) {
        isInOneDatabase = inOneDatabase;
        int count = in.length();
        List<RespValue> replies = new ArrayList<>(count);
        long before = log.steps;
        long replyBytes = 0;
        while (replies.size() < count) {
            if (count > 1 && replies.size() % View.KEYS_AHEAD == 0) {
                log.preview.ofPipeline(in.rest(), engine);
            }
            boolean isFirst = replies.isEmpty();
            LoggedCommand.Reader part = in.nested();
            int length = part.left();
            Queued call = decode(part, level, log);
            RespValue refusal = gate(call);
            if (refusal != null) {
                return isFirst ? refusal : RespValue.array(replies);
            } else if (lacksScript(call)) {
                return isFirst ? ScriptDigests.MISSING : RespValue.array(replies);
            }
            boolean isFull = !isFirst
                    && (log.steps - before >= Engine.MAX_STEPS
                            || replyBytes + knownReplyBytes(call, count) > CommandEncoder.PIPELINE_REPLY_BYTES);
            RespValue reply = isFull ? null : alone(call, length, isFirst);
            if (reply == null) {
                break;
            }
            replies.add(reply);
            replyBytes += sizeOf(reply);
            log.place++;
        }
        return RespValue.array(replies);
    }

    /** Only the encoded size has the text of an error or a status. */
    private long sizeOf(RespValue reply) {
        return Math.max(ReplySize.of(reply), Feature.KEPT_RESULTS.isIn(level) ? ReplySize.encoded(reply) : 0);
    }

    /** Returns an upper limit for the reply to a read, before it is executed. The reply to a write is not known. */
    private long knownReplyBytes(Queued call, int commands) {
        if (call.command().isWrite()) {
            return 0;
        }
        Args args = new Args(call.args(), level, 0);
        if (Feature.REPLY_LIMITS.isIn(level)) {
            args.withReplyShare(CommandEncoder.PIPELINE_REPLY_BYTES / commands);
        }
        try {
            return call.command().replyBytes(engine.begin(call.database(), entry.index(), entry.clusterTimeMs()), args);
        } catch (TooManyStepsException e) {
            return Long.MAX_VALUE / 2;
        }
    }

    /** Executes the commands that a script calls. */
    private final class ScriptCalls implements Calls {
        private int database;

        ScriptCalls(int database) {
            this.database = database;
        }

        @Override
        public void expect(long steps) {
            log.writes.countBeside(steps);
        }

        @Override
        public @Nullable Callee find(byte[] name) {
            return DataCommands.callee(name);
        }

        @Override
        public RespValue call(Command command, byte[][] args) {
            log.place++;
            Queued call = new Queued(database, command, args);
            ScriptListener listener = log.scriptListener();
            if (listener != null && listener.isMonitored()) {
                log.whenKept(RequestSize.of(args).heapBytes(), () -> listener.called(databaseOfClient(call), args));
            }
            RespValue reply;
            isInScript = true;
            try {
                reply = execute(call);
            } finally {
                isInScript = false;
            }
            if (listener != null) {
                log.counts.called(ScriptRights.nameOf(command, args), reply);
            }
            return reply;
        }

        @Override
        public int database() {
            return database;
        }

        @Override
        public int sharedDatabase() {
            return Execution.this.sharedDatabase();
        }

        @Override
        public void select(int number) {
            database = number;
        }

        @Override
        public long steps() {
            return Execution.this.steps();
        }

        @Override
        public void step(long count) {
            Execution.this.step(count);
        }

        @Override
        public @Nullable Meter meter() {
            return Execution.this.meter();
        }

        @Override
        public boolean isMemoryFull() {
            return memory != MemoryState.FREE;
        }

        @Override
        public long timeMs() {
            return entry.clusterTimeMs();
        }

        @Override
        public long nextMicros() {
            return log.nextMicros(entry.clusterTimeMs());
        }

        @Override
        public ScriptCaller caller(byte[] rights) {
            return log.caller(rights);
        }

        @Override
        public void refused(User user, MissingRight missing) {
            ScriptListener listener = log.scriptListener();
            if (listener != null) {
                log.whenKept(0, () -> listener.refused(user.name(), missing));
            }
        }

        @Override
        public Scripts scripts() {
            return log.scripts();
        }
    }
}
