package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.shard.ExpiryWorkload.Call;
import io.raftkv.kvserver.shard.SimulatedShard.Executed;
import io.raftkv.raft.sim.Model;
import io.raftkv.raft.sim.Operation;
import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * Describes strings that expire at an exact cluster time. A key is present before its deadline and absent from its deadline on. A key that
 * was absent once does not return. The cluster time of a command is known within the limits of {@link Executed}, so a reply may decide
 * whether the key had expired.
 */
final class ExpiryModel implements Model<Call> {
    private static final long NEVER = Long.MAX_VALUE;

    /** A value, and the limits of its deadline; both are {@link #NEVER} without a deadline. */
    private record Value(String text, long fromMs, long toMs) {
        boolean expires() {
            return fromMs != NEVER;
        }
    }

    @Override
    public String key(Call call) {
        return call.meaning().get(1);
    }

    @Override
    public List<Operation<Call>> relevant(List<Operation<Call>> ofOneKey) {
        return ofOneKey.stream().map(ExpiryWorkload::withTime).toList();
    }

    @Override
    public Step step(Object state, Call call) {
        Value old = (Value) state;
        Executed executed = call.executed();
        if (executed == null) {
            return unknown(old, call);
        }
        if (old != null && old.toMs() > executed.fromMs()) {
            Step present = execute(old, call, executed);
            if (old.fromMs() > executed.toMs() || present.result().equals(executed.reply())) {
                return present;
            }
        }
        return execute(null, call, executed);
    }

    /**
     * Returns the effect of a command without a reply. A command that finds the key in another state has no effect, and the checker tries
     * that too.
     */
    private static Step unknown(Value old, Call call) {
        boolean mayBeAbsent = old == null || old.expires();
        boolean isLock = call.meaning().contains("NX");
        return execute(isLock && mayBeAbsent ? null : old, call, new Executed(RespValue.nil(), 0, NEVER / 2));
    }

    private static Step execute(Value old, Call call, Executed executed) {
        List<String> words = call.meaning();
        return switch (words.get(0)) {
            case "get" -> new Step(old, text(old));
            case "getdel" -> new Step(null, text(old));
            case "set" ->
                words.get(3).equals("NX") && old != null
                        ? new Step(old, RespValue.nil())
                        : new Step(expiring(words.get(2), words, executed), RespValue.ok());
            case "pexpire" ->
                old == null
                        ? new Step(null, RespValue.integer(0))
                        : new Step(expiring(old.text(), words, executed), RespValue.integer(1));
            case "persist" ->
                old == null || !old.expires()
                        ? new Step(old, RespValue.integer(0))
                        : new Step(new Value(old.text(), NEVER, NEVER), RespValue.integer(1));
            case "pttl" -> deadline(old, executed, executed.fromMs(), executed.toMs());
            case "pexpiretime" -> deadline(old, executed, 0, 0);
            default -> throw new IllegalStateException(call.toString());
        };
    }

    private static RespValue text(Value value) {
        return value == null ? RespValue.nil() : RespValue.bulk(value.text());
    }

    private static Value expiring(String text, List<String> words, Executed executed) {
        long ms = Long.parseLong(words.get(words.size() - 1));
        return words.contains("PXAT")
                ? new Value(text, ms, ms)
                : new Value(text, executed.fromMs() + ms, executed.toMs() + ms);
    }

    /** Returns the effect of a command that returns the deadline, as the distance from a time within these limits. */
    private static Step deadline(Value old, Executed executed, long sinceMs, long untilMs) {
        if (old == null || !old.expires()) {
            return new Step(old, RespValue.integer(old == null ? -2 : -1));
        }
        long reply = executed.reply() instanceof RespValue.Int number ? number.value() : -1;
        long from = Math.max(old.fromMs(), sinceMs + reply);
        long to = Math.min(old.toMs(), untilMs + reply);
        return reply >= 0 && from <= to
                ? new Step(new Value(old.text(), from, to), executed.reply())
                : new Step(old, RespValue.simple("a deadline in " + old));
    }
}
