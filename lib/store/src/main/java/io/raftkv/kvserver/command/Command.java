package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.LimitException;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.engine.TooManyStepsException;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.engine.WrongTypeException;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Glob;
import io.raftkv.resp.RespValue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A command on keys of one hash slot: its description, and the function that executes it.
 *
 * <p>Each replica executes a write when it applies the log entry, and must come to the same result. So the function may depend only on its
 * arguments, on the data, and on {@link View#timeMs} and {@link Args#random}: no clock, no settings, no locale, no hash order.
 *
 * <p>Threads: immutable. The functions run on the loop of the shard; those that read may also run on a frozen state in the background.
 */
public final class Command {
    private static final Logger LOG = LoggerFactory.getLogger(Command.class);

    /** Executes a command that changes nothing. */
    @FunctionalInterface
    public interface Read {
        RespValue run(View view, Args args) throws CommandException;
    }

    /** Executes a command that may change the data. An exception must be thrown before the first change. */
    @FunctionalInterface
    public interface Write {
        RespValue run(Tx tx, Args args) throws CommandException;
    }

    /** Returns an upper limit for the bytes of a reply, before the reply is created. */
    @FunctionalInterface
    public interface ReplyBytes {
        long of(View view, Args args) throws CommandException;
    }

    /**
     * Returns whether a blocking command can reply now: with a result, or with an error. It must agree with the command: if the command is
     * executed on the same data, its reply is not null.
     */
    @FunctionalInterface
    public interface Ready {
        long NEVER = Long.MAX_VALUE;

        /**
         * @throws WrongTypeException if a key has another type. A command that has just arrived then replies with the error. A command that
         *     waits already continues to wait, as in Redis
         */
        boolean test(View view, Args args) throws CommandException;

        /** Returns after how many ms a command that is not ready may become so without a change of its keys, or {@link #NEVER}. */
        default long readyInMs(View view, Args args) throws CommandException {
            return NEVER;
        }

        /** Returns whether a command that is not ready must be executed once before it waits. */
        default boolean hasEffectInVain(View view, Args args) throws CommandException {
            return false;
        }
    }

    /** Returns how long a blocking command waits at most. */
    @FunctionalInterface
    public interface Timeout {
        /** Without any limit. */
        long NONE = 0;
        /** The command does not wait. */
        long NO_WAIT = -1;

        /** Returns a time in ms, {@link #NONE} or {@link #NO_WAIT}. An exception is the reply to the command. */
        long ms(Args args) throws CommandException;
    }

    /** The arguments that mean the present state, such as the last id of a stream. They are replaced before the command waits. */
    public interface PresentState {
        PresentState NONE = new PresentState() {
            @Override
            public boolean isIn(Args args) {
                return false;
            }

            @Override
            public byte[][] replace(View view, Args args) {
                return args.all();
            }
        };

        /** Returns whether there are such arguments. */
        boolean isIn(Args args) throws CommandException;

        /** Returns all arguments, without any that means the present state. */
        byte[][] replace(View view, Args args) throws CommandException;
    }

    /**
     * Lets a command wait until it can return something. Executed in vain, the command takes nothing and returns null. When the time is
     * over, the client gets the null array.
     *
     * @param hasDestination whether the command waits for its first key only, because the other keys are destinations
     */
    public record Blocking(Ready ready, Timeout timeout, PresentState presentState, boolean hasDestination) {
        public Blocking(Ready ready, Timeout timeout, boolean hasDestination) {
            this(ready, timeout, PresentState.NONE, hasDestination);
        }
    }

    private final CommandSpec spec;
    private final int number;
    private final Feature feature;
    private final @Nullable Read read;
    private final Write write;
    private final ReplyBytes replyBytes;
    private final Predicate<byte[][]> returnsValue;
    private final @Nullable Blocking blocking;
    private final KeyEvents.Reporter events;
    private final boolean isScript;
    private final boolean usesSlot;
    private final boolean isCountedRead;
    private final boolean needsMemory;

    private Command(
            CommandSpec spec,
            int number,
            Feature feature,
            @Nullable Read read,
            Write write,
            ReplyBytes replyBytes,
            Predicate<byte[][]> returnsValue,
            @Nullable Blocking blocking,
            KeyEvents.Reporter events) {
        this.spec = spec;
        this.number = number;
        this.feature = feature;
        this.read = read;
        this.write = write;
        this.replyBytes = replyBytes;
        this.returnsValue = returnsValue;
        this.blocking = blocking;
        this.events = events;
        this.isCountedRead =
                read != null && spec.flags().contains("readonly") && (spec.firstKey() > 0 || spec.finder() != null);
        this.isScript = spec.group().equals("scripting");
        this.usesSlot = isScript || spec.name().startsWith("sort");
        this.needsMemory = spec.flags().contains("denyoom");
    }

    /**
     * Creates a command that reads and has a small reply.
     *
     * @param number names the command in the log, and is never used for another command
     * @param name of a row of {@link KvCommands}
     */
    public static Command read(int number, String name, Read read) {
        return new Command(
                KvCommands.get(name),
                number,
                Feature.STRINGS,
                read,
                read::run,
                (view, args) -> 0,
                args -> false,
                null,
                KeyEvents.ofRow(name));
    }

    /** Creates a command that reads, and whose reply may be as large as the values of its keys. */
    public static Command readValues(int number, String name, Read read) {
        Command command = read(number, name, read);
        return command.replyBytes((view, args) -> {
            if (command.hasOneKey(args.all())) {
                return view.bytes(args.key(command.spec.firstKey()));
            }
            long bytes = 0;
            for (int key : command.spec.keys(args.all())) {
                bytes += view.bytes(args.key(key));
            }
            return bytes;
        });
    }

    /** Creates a command that writes. */
    public static Command write(int number, String name, Write write) {
        return new Command(
                KvCommands.get(name),
                number,
                Feature.STRINGS,
                null,
                write,
                (view, args) -> 0,
                args -> false,
                null,
                KeyEvents.ofRow(name));
    }

    /** Creates a write that only servers create, so that no client needs its description. */
    public static Command internal(int number, CommandSpec spec, Write write) {
        return new Command(
                spec,
                number,
                Feature.STRINGS,
                null,
                write,
                (view, args) -> 0,
                args -> false,
                null,
                KeyEvents.ofRow(spec.name()));
    }

    /** Returns this command with another limit for its reply. */
    public Command replyBytes(ReplyBytes limit) {
        return new Command(spec, number, feature, read, write, limit, returnsValue, blocking, events);
    }

    /** Returns this write with a condition for a reply that contains a value of unknown size. */
    public Command returnsValue(Predicate<byte[][]> condition) {
        return new Command(spec, number, feature, read, write, replyBytes, condition, blocking, events);
    }

    /** Returns this command as one that waits until {@code ready}, for as long as {@code timeout} says. It waits for all its keys. */
    public Command waits(Ready ready, Timeout timeout) {
        return waits(new Blocking(ready, timeout, false));
    }

    /** Returns this command as one that waits. */
    public Command waits(Blocking how) {
        return new Command(spec, number, feature, read, write, replyBytes, returnsValue, how, events);
    }

    /** Returns this write with events that depend on its arguments. */
    public Command events(KeyEvents.Reporter reporter) {
        return new Command(spec, number, feature, read, write, replyBytes, returnsValue, blocking, reporter);
    }

    /** Returns what names the keyspace events of this command. */
    public KeyEvents.Reporter events() {
        return events;
    }

    /** Returns this command with the feature that has added it. */
    public Command since(Feature needed) {
        return new Command(spec, number, needed, read, write, replyBytes, returnsValue, blocking, events);
    }

    public CommandSpec spec() {
        return spec;
    }

    /** Returns the number that names the command in the log. */
    public int number() {
        return number;
    }

    /** Returns the feature that has added this command. */
    public Feature feature() {
        return feature;
    }

    /** Returns the feature level that the cluster needs for this command. */
    public int level() {
        return feature.level();
    }

    /** Returns how the command waits, or null if it never does. */
    public @Nullable Blocking blocking() {
        return blocking;
    }

    /** Returns how long a request waits for its keys, see {@link Timeout}. */
    public long timeoutMs(byte[][] args, int ofEntry) throws CommandException {
        return blocking == null ? Timeout.NO_WAIT : blocking.timeout.ms(new Args(args, ofEntry));
    }

    /** Returns whether the keys of this command count as hits and misses. */
    public boolean isCountedRead() {
        return isCountedRead;
    }

    /** Returns how many keys a read has found. A command with one key may look for it several times. */
    public long hits(long found) {
        return spec.firstKey() == spec.lastKey() ? Math.min(1, found) : found;
    }

    /** Returns how many keys a read has not found, see {@link #hits}. */
    public long misses(long lookups, long found) {
        return spec.firstKey() == spec.lastKey() ? Math.min(1, lookups) - hits(found) : lookups - found;
    }

    /** Returns whether an argument of this blocking command means the present state, such as the last id of a stream. */
    public boolean meansPresentState(byte[][] args) {
        try {
            return presentState().isIn(new Args(args, FeatureLevel.own()));
        } catch (CommandException e) {
            return false; // The command will return this error.
        }
    }

    /** Returns the arguments of this blocking command, without any that means the present state. */
    public byte[][] withoutPresentState(View view, Args args) {
        try {
            return presentState().replace(view, args);
        } catch (CommandException | WrongTypeException e) {
            return args.all(); // The command will return this error.
        }
    }

    private PresentState presentState() {
        return blocking == null ? PresentState.NONE : blocking.presentState;
    }

    /** Returns whether the command executes a script or a function, which calls other commands. */
    public boolean isScript() {
        return isScript;
    }

    /** Returns whether the command can reach further keys of its hash slot, which it does not name. */
    public boolean usesSlot() {
        return usesSlot;
    }

    public boolean isWrite() {
        return read == null;
    }

    /** Returns whether this is a read whose result is the same at all replicas. WATCH and OBJECT also need the memory of the leader. */
    public boolean readsOnlyData() {
        return read != null && !spec.name().equals("watch") && !spec.name().equals("object");
    }

    /** Returns whether the command never has keys. */
    public boolean isKeyless() {
        return spec.firstKey() == 0 && spec.finder() == null;
    }

    /** Returns whether the command is refused above {@code maxmemory}. */
    public boolean needsMemory() {
        return needsMemory;
    }

    /** Returns whether the reply of a write contains a value, whose size is not known before. */
    public boolean returnsValue(byte[][] args) {
        return returnsValue.test(args);
    }

    /**
     * Returns the keys among the arguments.
     *
     * @throws CommandException if there are none although the command needs them, if they have different hash slots, or if one is too long
     */
    public Key[] keys(byte[][] args, Limits limits) throws CommandException {
        Key[] keys = anyKeys(args, limits);
        for (int i = 1; i < keys.length; i++) {
            if (keys[i].hashSlot() != keys[0].hashSlot()) {
                throw new CommandException("CROSSSLOT Keys in request don't hash to the same slot");
            }
        }
        return keys;
    }

    /** Like {@link #keys}, for a client whose keys may have different hash slots. */
    public Key[] anyKeys(byte[][] args, Limits limits) throws CommandException {
        if (isKeyless()) {
            return new Key[0];
        } else if (hasOneKey(args)) {
            return new Key[] {limits.key(args[spec.firstKey()])};
        }
        int[] indices = spec.keys(args);
        if (indices.length == 0 && isScript) {
            return new Key[0]; // A script may work without data.
        } else if (indices.length == 0) {
            throw new CommandException(errorWithoutKeys(args));
        }
        Key[] keys = new Key[indices.length];
        for (int i = 0; i < keys.length; i++) {
            keys[i] = limits.key(args[indices[i]]);
        }
        return keys;
    }

    /** Most commands have one key at a fixed place. */
    private boolean hasOneKey(byte[][] args) {
        return spec.finder() == null
                && spec.lastKey() == spec.firstKey()
                && spec.firstKey() > 0
                && spec.firstKey() < args.length;
    }

    /** Returns the index of the first key among the arguments, or -1. */
    public int firstKey(byte[][] args) {
        if (hasOneKey(args)) {
            return spec.firstKey();
        }
        int[] keys = spec.keys(args);
        return keys.length == 0 ? -1 : keys[0];
    }

    /** Returns the error of a command whose number of keys is wrong. Only the command itself can explain this number. */
    private String errorWithoutKeys(byte[][] args) {
        if (spec.finder() == null || args.length < Math.abs(spec.arity())) {
            return Errors.wrongArguments(spec.name());
        }
        RespValue reply = run(new PageEngine().begin(0, 0, 0), new Args(args, FeatureLevel.own()));
        return reply.isError() ? reply.errorMessage() : Errors.wrongArguments(spec.name());
    }

    /** Returns an upper limit for the bytes of the reply to a read. */
    public long replyBytes(View view, Args args) {
        try {
            return replyBytes.of(view, args);
        } catch (CommandException | WrongTypeException e) {
            return 0; // The command will return this error.
        }
    }

    /**
     * Executes a read.
     *
     * @throws TooManyStepsException if it must run in the background, on a frozen state
     */
    public RespValue run(View view, Args args) {
        if (read == null) {
            throw new IllegalStateException(spec.name() + " does not only read");
        }
        try {
            return read.run(view, args);
        } catch (CommandException e) {
            return e.reply();
        } catch (WrongTypeException e) {
            return Errors.WRONG_TYPE_REPLY;
        }
    }

    /** Executes the command as a part of the log. */
    public RespValue run(Tx tx, Args args) {
        try {
            RespValue reply = write.run(tx, args);
            return reply == Glob.SPENT ? ownError(reply, args) : reply;
        } catch (CommandException e) {
            return e.isLimit() ? ownError(e.reply(), args) : e.reply();
        } catch (WrongTypeException e) {
            return Errors.WRONG_TYPE_REPLY;
        } catch (TooManyStepsException e) {
            return EarlyLimits.TOO_MANY_STEPS_REPLY;
        } catch (LimitException | IllegalStateException e) {
            throw e; // The write is over, or the engine has found a broken invariant.
        } catch (RuntimeException e) {
            // A defect of this command. It has the same effect on all replicas, and would stop the shard for good.
            LOG.error("command {} failed; the client receives an error", spec.name(), e);
            return RespValue.error("ERR '" + spec.name() + "' failed on the server, see its log");
        }
    }

    /** Returns an error that Redis does not have, unless it must end the whole write. */
    public static RespValue ownError(RespValue error, Args args) {
        if (args.isWhole()) {
            throw new LimitException(error.errorMessage());
        }
        return error;
    }
}
