package io.raftkv.kvserver.apply;

import io.raftkv.access.MissingRight;
import io.raftkv.access.User;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Callee;
import io.raftkv.kvserver.command.Calls;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.ScriptCaller;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.command.script.ScriptRights;
import io.raftkv.kvserver.engine.LimitException;
import io.raftkv.kvserver.engine.Meter;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.engine.TooManyStepsException;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.script.Scripts;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs writes outside the log, to find out whether they change nothing (docs/adr/0053). Then their replies are those of a read. A try has no
 * effect, and gives up at all that only the log may do: a change, a message, a new script, chance, TIME, an error, and long work.
 *
 * <p>Threads: the loop of the shard.
 */
public final class WriteTry {
    private final CommandLog log;
    private final int level;
    private final int sharedDatabase;
    private final Meter meter = new Meter(WriteAttempts.QUICK_BYTES, bytes -> {});
    private final CallCounts counts = new CallCounts();
    private final CommandLog.@Nullable ScriptListener listener;
    private final Tx tx;
    private final Calls calls = new TriedCalls();

    /** The last command of the log that the try has seen. */
    private final long index;

    private final int place;

    /**
     * @param read a view of the present state of {@code engine}. The try has its database and its time
     * @param sharedDatabase see {@link Calls#sharedDatabase}
     */
    public WriteTry(CommandLog log, PageEngine engine, View read, int level, int sharedDatabase) {
        CommandLog.ScriptListener ofEntries = log.scriptListener();
        this.log = log;
        this.level = level;
        this.sharedDatabase = sharedDatabase;
        this.listener = ofEntries == null ? null : ofEntries.forTries();
        this.index = log.lastIndex();
        this.place = log.place;
        meter.begin(WriteAttempts.QUICK_STEPS, WriteAttempts.QUICK_BYTES);
        this.tx = engine.forTry(read.database(), read.timeMs(), meter);
    }

    /**
     * Runs commands at one moment.
     *
     * @return their replies; the null array if a watched key has changed; or null if the log must execute the commands
     */
    public @Nullable RespValue run(List<Watched> watched, List<Queued> commands, long maxReplyBytes) {
        if (!log.stops().isEmpty()) {
            return null;
        }
        try {
            for (Watched key : watched) {
                tx.select(key.database());
                if (tx.version(key.key()) != key.version()) {
                    return RespValue.nullArray();
                }
            }
            List<RespValue> replies = new ArrayList<>(commands.size());
            long bytes = 0;
            for (Queued call : commands) {
                RespValue reply = execute(call, false);
                bytes += ReplySize.of(reply);
                if (bytes > maxReplyBytes) {
                    return null;
                }
                replies.add(reply);
            }
            return RespValue.array(replies);
        } catch (LimitException | TooManyStepsException e) {
            return null;
        }
    }

    private RespValue execute(Queued call, boolean isInScript) {
        Command command = call.command();
        if (Execution.isMessage(command)
                || log.sharing().refusal(call) != null
                || PlainDatabases.refusal(command, call.args()) != null
                || command.isScript() && listener != null && listener.isMonitored()) {
            throw LimitException.CHANGE;
        }
        log.sharing().check(call);
        tx.select(call.database());
        tx.beginLookups();
        meter.step(1);
        RespValue reply =
                counts.run(command, tx, new Args(call.args(), level, 0, calls, WriteAttempts.QUICK_BYTES, isInScript));
        if (reply.isError()) {
            throw LimitException.CHANGE; // It may be due to the small limits of a try.
        }
        return reply;
    }

    /** Returns whether the log has executed nothing since the try. */
    public boolean isCurrent() {
        return index == log.lastIndex() && place == log.place;
    }

    /** Adds the commands to the statistics, because the client gets their replies. */
    public void count() {
        if (listener != null && !counts.isEmpty()) {
            listener.counted(counts);
        }
    }

    private final class TriedCalls implements Calls {
        @Override
        public int sharedDatabase() {
            return sharedDatabase;
        }

        @Override
        public void needsLog() {
            throw LimitException.CHANGE;
        }

        @Override
        public @Nullable Callee find(byte[] name) {
            return DataCommands.callee(name);
        }

        @Override
        public RespValue call(Command command, byte[][] args) {
            RespValue reply = execute(new Queued(tx.database(), command, args), true);
            counts.called(ScriptRights.nameOf(command, args), reply);
            return reply;
        }

        @Override
        public int database() {
            return tx.database();
        }

        @Override
        public void select(int database) {
            tx.select(database);
        }

        @Override
        public long steps() {
            return meter.steps();
        }

        @Override
        public void step(long count) {
            meter.step(count);
        }

        @Override
        public Meter meter() {
            return meter;
        }

        @Override
        public boolean isMemoryFull() {
            return false;
        }

        @Override
        public long nextMicros() {
            throw LimitException.CHANGE;
        }

        @Override
        public long timeMs() {
            return tx.timeMs();
        }

        @Override
        public ScriptCaller caller(byte[] rights) {
            return log.caller(rights);
        }

        @Override
        public void refused(User user, MissingRight missing) {
            throw LimitException.CHANGE;
        }

        @Override
        public Scripts scripts() {
            return log.scripts();
        }
    }
}
