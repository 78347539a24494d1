package io.raftkv.kvserver.command.script;

import io.raftkv.access.MissingRight;
import io.raftkv.access.User;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Callee;
import io.raftkv.kvserver.command.Calls;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.ScriptCaller;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.LimitException;
import io.raftkv.kvserver.engine.Meter;
import io.raftkv.kvserver.engine.NoRoomException;
import io.raftkv.kvserver.script.EarlyScripts;
import io.raftkv.kvserver.script.Script;
import io.raftkv.kvserver.script.ScriptCompiler;
import io.raftkv.kvserver.script.ScriptException;
import io.raftkv.kvserver.script.ScriptHost;
import io.raftkv.kvserver.script.ScriptRun;
import io.raftkv.kvserver.script.Scripts;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.DisabledCommands;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The commands that execute scripts and functions. Every replica runs the script when it applies the entry. */
public final class ScriptCommands {
    private static final Logger LOG = LoggerFactory.getLogger(ScriptCommands.class);
    private static final String NO_SCRIPT = "NOSCRIPT No matching script. Please use EVAL.";
    private static final RespValue UNKNOWN = RespValue.error("ERR Unknown Redis command called from script");

    private static final int FIRST_KEY = 3;
    private static final int START_STEPS = 10;
    private static final int COMPILED_BYTES_PER_STEP = 2;
    private static final int KEY_BYTES_PER_STEP = 8;
    /** Each server could have its own limit, but all replicas must refuse the same keys. */
    public static final int MAX_KEY_BYTES = 1 << 16;

    private static final RespValue NOT_ALLOWED = RespValue.error("ERR This Redis command is not allowed from script");

    private ScriptCommands() {}

    public static List<Command> rows() {
        return List.of(
                script(229, "eval", false, false),
                script(230, "evalsha", true, false),
                script(231, "eval_ro", false, true),
                script(232, "evalsha_ro", true, true),
                function(233, "fcall", false),
                function(234, "fcall_ro", true));
    }

    /** Returns a command whose reply may be of any size. It is a write also if the script only reads, because the log orders all scripts. */
    private static Command script(int number, String name, boolean byDigest, boolean isReadOnly) {
        return Command.write(number, name, (tx, args) -> eval(args, byDigest, isReadOnly, ScriptCaller.UNLIMITED))
                .returnsValue(args -> true)
                .since(Feature.REDIS_7);
    }

    private static Command function(int number, String name, boolean isReadOnly) {
        return Command.write(number, name, (tx, args) -> call(args, isReadOnly, ScriptCaller.UNLIMITED))
                .returnsValue(args -> true)
                .since(Feature.REDIS_7);
    }

    /** Returns the command that executes a script with the rights of a user, see {@link ScriptRights}. */
    public static Command restricted(int number) {
        return Command.internal(number, ScriptRights.spec(), (tx, args) -> runWithRights(args))
                .returnsValue(args -> true)
                .since(Feature.USERS);
    }

    private static RespValue runWithRights(Args args) throws CommandException {
        ScriptCaller caller = args.calls().caller(args.get(1));
        Args script = args.without(ScriptRights.ADDED);
        String name = CommandSpec.lowerCase(script.get(0));
        boolean isReadOnly = name.endsWith("_ro");
        return name.startsWith("fcall")
                ? call(script, isReadOnly, caller)
                : eval(script, name.startsWith("evalsha"), isReadOnly, caller);
    }

    private static RespValue eval(Args args, boolean byDigest, boolean isReadOnly, ScriptCaller caller)
            throws CommandException {
        if (byDigest && args.get(1).length != Script.DIGEST_CHARS) {
            throw new CommandException(NO_SCRIPT);
        }
        int keys = keys(args, Errors.NOT_AN_INTEGER);
        Scripts scripts = args.calls().scripts();
        long compiled = scripts.compiledBytes();
        Host host = new Host(args, keys, caller);
        ScriptRun run = new ScriptRun(host);
        try {
            Script script = byDigest ? scripts.find(CommandSpec.lowerCase(args.get(1))) : scripts.withText(args.get(1));
            if (script == null && byDigest) {
                throw new CommandException(NO_SCRIPT);
            } else if (script == null) {
                args.calls().needsLog();
                if (args.get(1).length >= ScriptCompiler.LONG_TEXT_BYTES && args.has(Feature.KEPT_RESULTS)) {
                    args.calls().expect(args.get(1).length / COMPILED_BYTES_PER_STEP);
                }
                script = scripts.execute(args.get(1));
            }
            List<byte[]> all = List.of(args.all());
            return host.ended(run.eval(
                    script,
                    all.subList(FIRST_KEY, FIRST_KEY + keys),
                    all.subList(FIRST_KEY + keys, all.size()),
                    isReadOnly));
        } catch (ScriptException e) {
            throw new CommandException(String.valueOf(e.getMessage()));
        } finally {
            count(run, args.calls(), scripts.compiledBytes() - compiled);
        }
    }

    private static RespValue call(Args args, boolean isReadOnly, ScriptCaller caller) throws CommandException {
        int keys = keys(args, "ERR Bad number of keys provided");
        String name = new String(args.get(1), StandardCharsets.ISO_8859_1);
        List<byte[]> all = List.of(args.all());
        Host host = new Host(args, keys, caller);
        ScriptRun run = new ScriptRun(host);
        try {
            return host.ended(run.call(
                    args.calls().scripts(),
                    name,
                    all.subList(FIRST_KEY, FIRST_KEY + keys),
                    all.subList(FIRST_KEY + keys, all.size()),
                    isReadOnly));
        } catch (ScriptException e) {
            throw new CommandException(String.valueOf(e.getMessage()));
        } finally {
            count(run, args.calls(), 0);
        }
    }

    /** Counts the work of a script as steps of its transaction, which may contain any number of scripts. */
    private static void count(ScriptRun run, Calls calls, long compiledBytes) {
        if (run.wasStopped()) {
            return;
        }
        calls.step(
                START_STEPS + run.steps() / ScriptRun.STEPS_PER_COMMAND_STEP + compiledBytes / COMPILED_BYTES_PER_STEP);
    }

    private static int keys(Args args, String notANumber) throws CommandException {
        if (!Decimal.isInteger(args.get(2))) {
            throw new CommandException(notANumber);
        }
        long keys = args.integer(2);
        if (keys > args.count() - FIRST_KEY) {
            throw new CommandException("ERR Number of keys can't be greater than number of args");
        } else if (keys < 0) {
            throw new CommandException("ERR Number of keys can't be negative");
        }
        return (int) keys;
    }

    /** Changes the stored scripts of a shard. {@code args} begin with an unused name, then follow the arguments of SCRIPT or FUNCTION. */
    public static RespValue store(Scripts scripts, byte[][] args, int level) {
        try {
            return change(scripts, args, level);
        } catch (ScriptException e) {
            return RespValue.error(String.valueOf(e.getMessage()));
        } catch (NoRoomException e) {
            throw e; // Other replicas may have the room.
        } catch (RuntimeException e) {
            // A defect. It has the same effect on all replicas, and would stop the shard for good.
            LOG.error("the scripts could not be changed; the client receives an error", e);
            return RespValue.error("ERR the scripts could not be changed, see the log of the server");
        }
    }

    /** Returns whether {@link #store} may take too long for an event loop. The texts of a dump can be compressed. */
    public static boolean storesLong(byte[][] args) {
        return args.length > 3
                && (args[args.length - 1].length >= ScriptCompiler.LONG_TEXT_BYTES
                        || Args.option(args[2]).equals("RESTORE"));
    }

    private static RespValue change(Scripts scripts, byte[][] args, int level) throws ScriptException {
        String command = args.length < 3 ? "" : Args.option(args[1]) + " " + Args.option(args[2]);
        byte[] last = args[args.length - 1];
        switch (args.length == 3 && !command.endsWith(" FLUSH") ? "" : command) {
            case "SCRIPT LOAD" -> {
                return RespValue.bulk(scripts.load(last));
            }
            case "SCRIPT FLUSH" -> scripts.flush();
            case "FUNCTION LOAD" -> {
                return RespValue.bulk(scripts.loadNewLibrary(last, args.length > 4, level));
            }
            case "FUNCTION RESTORE" ->
                scripts.restoreLibraries(args[3], args.length > 4 ? Args.option(last) : "APPEND", level);
            case "FUNCTION DELETE" -> scripts.deleteLibrary(new String(last, StandardCharsets.ISO_8859_1));
            case "FUNCTION FLUSH" -> scripts.flushLibraries();
            default -> {
                // Without a peer key, any client can send RKV.FORWARD.
                return RespValue.error("ERR this command does not change scripts");
            }
        }
        return RespValue.ok();
    }

    /**
     * Executes the commands of one script. Their keys must have the hash slot of the script's keys, unless all keys of the client are in one
     * shard.
     */
    private static final class Host implements ScriptHost {
        private final Args script;
        private final Calls calls;
        private final DisabledCommands disabled;
        /** Null if the script may do everything. */
        private final @Nullable User user;
        /** Null if the script has no keys. */
        private final @Nullable Key first;

        private boolean hasWritten;
        private @Nullable String ownError;

        Host(Args script, int keys, ScriptCaller caller) {
            this.user = caller.user();
            this.disabled = caller.disabled();
            this.script = script;
            this.calls = script.calls();
            this.first = keys == 0 ? null : script.key(FIRST_KEY);
        }

        @Override
        public boolean knows(byte[] name) {
            return find(name) != null;
        }

        private @Nullable Callee find(byte[] name) {
            Callee callee = disabled.has(name) ? null : calls.find(name);
            return callee != null && KnownCommands.has(script.level(), callee, callee.spec()) ? callee : null;
        }

        @Override
        public boolean mayCall(byte[][] args) {
            Callee callee = calls.find(args[0]);
            return user == null || callee == null || user.check(callee.spec(), args, databaseOfRights()) == null;
        }

        @Override
        public RespValue call(byte[][] args, boolean mayWrite, boolean mayGrow) {
            Callee callee = find(args[0]);
            if (callee == null) {
                return UNKNOWN;
            }
            CommandSpec spec = callee.spec();
            boolean isInCluster = calls.database() == 0;
            Command command = callee.in(calls.database());
            CommandSpec subcommand = spec.find(args);
            if (subcommand == null || !KnownCommands.has(script.level(), callee, subcommand)) {
                return UNKNOWN;
            } else if (!spec.accepts(args.length)
                    || !subcommand.accepts(args.length)
                    || !script.has(Feature.REDIS_8) && !EarlyScripts.accepts(spec, args.length)) {
                return RespValue.error("ERR Wrong number of args calling Redis command from script");
            } else if (!callee.isForScripts() || !script.has(Feature.REDIS_8) && EarlyScripts.refuses(spec)) {
                return NOT_ALLOWED;
            } else if (command == null || !script.has(command.feature())) {
                return own(NOT_ALLOWED);
            }
            int[] places = spec.keys(args);
            MissingRight refused = user == null ? null : check(user, subcommand, args, places);
            if (user != null && refused != null) {
                calls.refused(user, refused);
                return RespValue.error(
                        script.has(Feature.REDIS_8)
                                ? refused.scriptError(user.name())
                                : EarlyScripts.errorOf(refused, user.name()));
            } else if (!mayWrite && command.isWrite()) {
                return RespValue.error("ERR Write commands are not allowed from read-only scripts.");
            } else if (!mayGrow && !hasWritten && command.needsMemory()) {
                return Errors.NO_MEMORY_REPLY;
            }
            if (places.length == 0 && spec.firstKey() > 0) {
                return UNKNOWN; // Such as OBJECT HELP.
            }
            for (int place : places) {
                if (args[place].length > MAX_KEY_BYTES) {
                    return Command.ownError(
                            RespValue.error("ERR key of " + args[place].length + " bytes is longer than the limit of "
                                    + MAX_KEY_BYTES + " bytes in scripts"),
                            script);
                }
                RespValue refusal = isInCluster ? otherShard(args[place]) : null;
                if (refusal != null) {
                    return refusal;
                }
            }
            hasWritten =
                    hasWritten || command.isWrite() && command.spec().flags().contains("write");
            RespValue reply = spec.name().equals("copy") ? copy(command, args) : calls.call(command, args);
            CommandException spread = reply.isError() ? PlainDatabases.refusal(command, args) : null;
            if (spread != null && reply.equals(spread.reply())) {
                own(reply);
            }
            if (spec.name().equals("select") && !reply.isError()) {
                calls.select(PlainDatabases.inEngine((int) Decimal.valueOf(args[1])));
            }
            return reply;
        }

        /** The engine has another number for the shared database than the script. */
        private RespValue copy(Command copy, byte[][] args) {
            if (calls.sharedDatabase() == Calls.NOT_SHARED || !script.has(Feature.SHARED_NUMBER)) {
                return calls.call(copy, args);
            }
            byte[][] within = AcrossSlots.withoutOwnDatabase(copy.spec(), args, calls.sharedDatabase());
            String refusal = AcrossSlots.refusal(copy.spec(), within, true);
            return refusal == null ? calls.call(copy, within) : own(RespValue.error(refusal));
        }

        /** Notes an error that Redis does not have. The script may catch it. */
        private RespValue own(RespValue error) {
            ownError = error.errorMessage();
            return error;
        }

        /** Returns the reply of the script. If an error that Redis does not have has ended it halfway, the whole write is undone. */
        RespValue ended(RespValue reply) {
            boolean isCut = hasWritten
                    && ownError != null
                    && reply.isError()
                    && reply.errorMessage().startsWith(ownError);
            return isCut ? Command.ownError(reply, script) : reply;
        }

        private @Nullable MissingRight check(User checked, CommandSpec command, byte[][] args, int[] keys) {
            long bytes = 0;
            for (int key : keys) {
                bytes += args[key].length;
            }
            calls.step(bytes / KEY_BYTES_PER_STEP); // The patterns of the user can be expensive for long keys.
            return checked.check(command, args, databaseOfRights());
        }

        private int databaseOfRights() {
            return Math.max(calls.sharedDatabase(), PlainDatabases.forRights(calls.database()));
        }

        /** Returns the error for a key that may be in another shard than the keys of the script, or null. */
        private @Nullable RespValue otherShard(byte[] key) {
            if (calls.sharedDatabase() != Calls.NOT_SHARED && (first == null || KeySlot.of(key) != first.hashSlot())) {
                throw new LimitException(
                        "CROSSSLOT Script attempted to access a key outside the hash slot of its KEYS; "
                                + AcrossSlots.REMEDY);
            } else if (first == null) {
                return own(RespValue.error(
                        "ERR Script attempted to access a key, but has declared none; pass its keys as KEYS"));
            }
            return KeySlot.of(key) == first.hashSlot()
                    ? null
                    : RespValue.error("ERR Script attempted to access keys that do not hash to the same slot");
        }

        @Override
        public long steps() {
            return calls.steps();
        }

        @Override
        public @Nullable Meter meter() {
            return calls.meter();
        }

        @Override
        public int level() {
            return script.level();
        }

        @Override
        public long seed() {
            return script.seed() ^ calls.timeMs(); // Other shards have the same indexes.
        }

        @Override
        public void usedChance() {
            calls.needsLog();
        }

        @Override
        public ScriptException noMemory() {
            return new ScriptException(Errors.NO_MEMORY);
        }

        @Override
        public boolean isMemoryFull() {
            return calls.isMemoryFull();
        }
    }
}
