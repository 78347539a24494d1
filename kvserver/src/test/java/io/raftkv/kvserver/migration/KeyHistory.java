package io.raftkv.kvserver.migration;

import io.raftkv.raft.sim.Model;
import io.raftkv.raft.sim.Operation;
import io.raftkv.raft.sim.checks.LinearizabilityChecker;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * What the clients have seen, and what a single server would have replied. The state of a key is a list of values, and that of a string has
 * one. No value is written twice. The keyspace is linearizable if each key is (Herlihy and Wing, 1990).
 */
final class KeyHistory implements Model<KeyHistory.Call> {
    /** The codes of errors after which a command has not been executed. */
    private static final Set<String> REFUSALS = Set.of("MOVED", "EXECABORT", "TRYAGAIN", "CLUSTERDOWN");

    enum Kind {
        READ,
        SWAP,
        PUSH,
        POP,
        CLEAR
    }

    /** @param value empty unless the call writes one */
    record Call(Kind kind, String key, String value) {}

    /** @param clears makes each deletion a change. The checker would not try a later place for one that has changed nothing */
    private record State(List<String> values, int clears) {
        State with(List<String> next) {
            return new State(next, clears);
        }
    }

    private final SimWorld world;

    private final List<Operation<Call>> operations = new ArrayList<>();
    private final SortedSet<String> keys = new TreeSet<>();
    private final Set<Object> seen = new HashSet<>();

    KeyHistory(SimWorld world) {
        this.world = world;
    }

    /** Notes that a client begins a call. Returns the receiver of its reply. */
    Consumer<RespValue> begin(int client, Kind kind, String key, String value) {
        long called = world.nowNanos();
        Call call = new Call(kind, key, value);
        keys.add(key);
        return reply -> {
            if (!(reply instanceof RespValue.Error error)) {
                List<String> values = valuesOf(reply);
                seen.addAll(values);
                if (kind == Kind.SWAP) {
                    values.forEach(found -> checkOrder(call, found));
                }
                add(new Operation<>(client, call, called, world.nowNanos(), values));
            } else if (error.code().equals("UNKNOWN")) {
                add(new Operation<>(client, call, called, Operation.NEVER, null));
            } else if (!REFUSALS.contains(error.code())) {
                throw world.failure("a client has received " + error + " for " + call);
            }
        };
    }

    /** A value is the id of its client, a dash and a rising number. No write may find a later one of the same client. */
    private void checkOrder(Call write, String found) {
        String[] own = write.value.split("-", -1);
        String[] other = found.split("-", -1);
        if (own[0].equals(other[0]) && Integer.parseInt(own[1]) < Integer.parseInt(other[1])) {
            throw world.failure("order: " + found + " has overtaken " + write);
        }
    }

    void add(Operation<Call> operation) {
        operations.add(operation);
    }

    private static List<String> valuesOf(RespValue reply) {
        if (reply instanceof RespValue.Array) {
            return reply.asList(RespValue::asText);
        }
        return reply instanceof RespValue.Bulk ? List.of(reply.asText()) : List.of();
    }

    /** Returns all keys that clients have used. */
    List<String> keys() {
        return List.copyOf(keys);
    }

    List<Operation<Call>> operations() {
        return operations;
    }

    void check() {
        LinearizabilityChecker.check(operations, this).ifPresent(violation -> {
            throw world.failure("linearizability: " + violation);
        });
    }

    @Override
    public Step step(Object before, Call call) {
        State state = before == null ? new State(List.of(), 0) : (State) before;
        List<String> values = state.values;
        return switch (call.kind) {
            case READ -> new Step(before, values);
            case SWAP -> new Step(state.with(List.of(call.value)), values);
            case PUSH ->
                new Step(
                        state.with(Stream.concat(values.stream(), Stream.of(call.value))
                                .toList()),
                        List.of());
            case POP ->
                values.isEmpty()
                        ? new Step(before, values)
                        : new Step(state.with(values.subList(1, values.size())), List.of(call.key, values.get(0)));
            case CLEAR -> new Step(new State(List.of(), state.clears + 1), List.of());
        };
    }

    @Override
    public String key(Call call) {
        return call.key;
    }

    /** A write without a reply explains nothing if nobody has seen its value. */
    @Override
    public List<Operation<Call>> relevant(List<Operation<Call>> ofOneKey) {
        return ofOneKey.stream()
                .filter(one -> one.isKnown() || one.input().value.isEmpty() || seen.contains(one.input().value))
                .toList();
    }
}
