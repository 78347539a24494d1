package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.shard.SimulatedShard.Executed;
import io.raftkv.kvserver.shard.SimulatedShard.Transaction;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.Client;
import io.raftkv.raft.sim.Model;
import io.raftkv.raft.sim.Operation;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Moves values between the keys of a hash slot:
 *
 * <ul>
 *   <li>A transaction with WATCH moves an amount between two accounts, whose sum stays 0.
 *   <li>BLMOVE takes an element from the list of new tasks to the list of open ones.
 *   <li>A script takes an element from there to the hash of completed tasks. Some scripts are long, and some reach their limit.
 * </ul>
 *
 * <p>The model contains all keys of a slot. All amounts and elements are written with a unique number, so a key has changed if and only if its
 * value is another one.
 */
class TransferWorkload extends SimulatedWorkload<TransferWorkload.Call> implements Model<TransferWorkload.Call> {
    /**
     * A request.
     *
     * @param tag the common part of its keys
     * @param transaction null for a single command
     */
    record Call(String tag, List<String> words, Transaction transaction) implements SimulatedShard.Sent {
        Call(String tag, String... words) {
            this(tag, List.of(words), null);
        }

        @Override
        public String toString() {
            return String.join(" ", words);
        }
    }

    /** The keys of a slot. An account without a value has the text {@code null}. */
    private record Slot(List<String> accounts, List<String> tasks, List<String> open, List<String> done) {
        private static final Slot EMPTY = new Slot(List.of("null", "null"), List.of(), List.of(), List.of());
    }

    private static final String COMPLETE =
            "local e = redis.call('lpop', KEYS[1]) if e then redis.call('hset', KEYS[2], e, 1) end return e";
    private static final String LONG =
            "local s = string.rep('x', 1e5) for i = 1, 32 do local t = s .. i end " + COMPLETE;

    private static final String ENDLESS =
            "redis.call('del', KEYS[1], KEYS[2]) local s = string.rep('x', 1e5) while true do local t = s .. 'x' end";

    private static final int SLOTS = 2;
    /** Clients use other keys after this time, so that the history of a slot is short. */
    private static final long KEY_LIFE_MS = 4_000;

    private static final int MAX_WAIT_MS = 1_000;

    private static final AtomicLong EXECUTED = new AtomicLong();
    private static final AtomicLong REFUSED = new AtomicLong();

    /** Returns the number of transactions in all runs that have moved an amount. */
    static long executed() {
        return EXECUTED.get();
    }

    /** Returns the number of transactions in all runs that have changed nothing, because an account had changed. */
    static long refused() {
        return REFUSED.get();
    }

    @Override
    public Call next(Client client) {
        String tag = tag(client);
        String element = client.id() + "." + client.nextNumber();
        if (client.lastResult() instanceof Executed executed
                && executed.reply() instanceof RespValue.Array array
                && array.items().size() == 6
                && client.random().nextInt(4) > 0) {
            return transfer(element, array.items());
        }
        return switch (client.random().nextInt(10)) {
            case 0, 1, 2 -> watch(tag);
            case 3 -> new Call(tag, "rpush", tag + "tasks", element);
            case 4 ->
                new Call(
                        tag,
                        List.of("add", element, element + "+"),
                        new Transaction(
                                List.of(),
                                List.of(
                                        List.of("rpush", tag + "tasks", element),
                                        List.of("rpush", tag + "tasks", element + "+"))));
            case 5, 6 -> new Call(tag, "blmove", tag + "tasks", tag + "open", "LEFT", "RIGHT", seconds(client));
            case 7, 8 -> new Call(tag, "eval", script(client), "2", tag + "open", tag + "done");
            default -> client.random().nextInt(4) == 0 ? new Call("", SimulatedShard.MARK) : all(tag);
        };
    }

    private static String script(Client client) {
        return switch (client.random().nextInt(80)) {
            case 0 -> LONG;
            case 1 -> ENDLESS;
            default -> COMPLETE;
        };
    }

    private static String seconds(Client client) {
        return String.format(Locale.ROOT, "0.%03d", 1 + client.random().nextInt(MAX_WAIT_MS - 1));
    }

    private static String tag(Client client) {
        return "{" + client.random().nextInt(SLOTS) + "t" + client.elapsedMs() / KEY_LIFE_MS + "}";
    }

    private static Call watch(String tag) {
        return new Call(tag, SimulatedShard.WATCH, tag + "a", tag + "b");
    }

    /** Returns a transaction that reads all keys. */
    private static Call all(String tag) {
        return new Call(
                tag,
                List.of("all"),
                new Transaction(
                        List.of(),
                        List.of(
                                List.of("get", tag + "a"),
                                List.of("get", tag + "b"),
                                List.of("lrange", tag + "tasks", "0", "-1"),
                                List.of("lrange", tag + "open", "0", "-1"),
                                List.of("hkeys", tag + "done"))));
    }

    /**
     * Returns a transaction that moves 1 from the first account to the second.
     *
     * @param seen the key, version and value of both
     */
    private static Call transfer(String number, List<RespValue> seen) {
        String a = text(seen.get(0));
        String b = text(seen.get(3));
        String first = text(seen.get(2));
        String second = text(seen.get(5));
        String newFirst = amount(first) - 1 + ":" + number;
        String newSecond = amount(second) + 1 + ":" + number;
        List<Watched> watched = List.of(
                new Watched(0, Key.of(a), ((RespValue.Int) seen.get(1)).value()),
                new Watched(0, Key.of(b), ((RespValue.Int) seen.get(4)).value()));
        return new Call(
                a.substring(0, a.length() - 1),
                List.of("transfer", first, second, newFirst, newSecond),
                new Transaction(watched, List.of(List.of("set", a, newFirst), List.of("set", b, newSecond))));
    }

    private static long amount(String value) {
        return value.equals("null") ? 0 : Long.parseLong(value.substring(0, value.indexOf(':')));
    }

    @Override
    public Call nextRead(Client client) {
        return watch(tag(client));
    }

    /** The last requests show what is left. */
    @Override
    public Call last(Client client, int number) {
        return number < 4 ? next(client) : number == 4 ? all(tag(client)) : null;
    }

    /** Each replica has whole transactions, and no replica reports a difference from the leader. */
    @Override
    public void check(SessionMachine machine) {
        ShardStateMachine state = state(machine);
        if (state.difference() != null) {
            throw new IllegalStateException("false alarm: " + state.difference());
        }
        Engine engine = state.engine();
        View view = engine.read(0, engine.lastTimeMs());
        long[] sum = {0};
        view.scan(0, Position.END, Integer.MAX_VALUE, key -> {
            if (view.type(key) == Type.STRING) {
                sum[0] += amount(new String(view.get(key), StandardCharsets.UTF_8));
            }
        });
        if (sum[0] != 0) {
            throw new IllegalStateException("the sum of all accounts is " + sum[0]);
        }
    }

    @Override
    public Model<Call> model() {
        return this;
    }

    @Override
    public String key(Call call) {
        return call.tag();
    }

    @Override
    public List<Operation<Call>> relevant(List<Operation<Call>> ofOneKey) {
        return ofOneKey.stream()
                .filter(operation -> !operation.input().words().get(0).equals(SimulatedShard.MARK))
                .map(TransferWorkload::withText)
                .toList();
    }

    /** Returns the operation with its reply as text, without versions. */
    private static Operation<Call> withText(Operation<Call> operation) {
        if (!(operation.result() instanceof Executed executed)) {
            return operation;
        }
        String name = operation.input().words().get(0);
        RespValue reply = executed.reply();
        String text = text(reply);
        if (name.equals(SimulatedShard.WATCH)) {
            List<RespValue> items = ((RespValue.Array) reply).items();
            text = List.of(text(items.get(2)), text(items.get(5))).toString();
        } else if (name.equals("all")) {
            List<RespValue> items = new ArrayList<>(((RespValue.Array) reply).items());
            text = items.subList(0, 4).stream().map(TransferWorkload::text).toList() + " "
                    + ((RespValue.Array) items.get(4))
                            .items().stream().map(RespValue::asText).sorted().toList();
        } else if (name.equals("transfer")) {
            (reply.isNull() ? REFUSED : EXECUTED).incrementAndGet();
        }
        return new Operation<>(operation.client(), operation.input(), operation.called(), operation.returned(), text);
    }

    private static String text(RespValue reply) {
        if (reply instanceof RespValue.Array array) {
            return array.items().stream().map(TransferWorkload::text).toList().toString();
        }
        if (reply.isError() && reply.errorMessage().contains("maxWriteSteps")) {
            return "undone";
        }
        return reply.isNull() ? "null" : reply.asText();
    }

    @Override
    public Step step(Object state, Call call) {
        Slot slot = state == null ? Slot.EMPTY : (Slot) state;
        List<String> words = call.words();
        return switch (words.get(0)) {
            case SimulatedShard.WATCH -> new Step(slot, slot.accounts.toString());
            case "transfer" ->
                slot.accounts.equals(words.subList(1, 3))
                        ? new Step(new Slot(words.subList(3, 5), slot.tasks, slot.open, slot.done), "[OK, OK]")
                        : new Step(slot, "null");
            case "rpush" -> add(slot, words.subList(2, 3), String.valueOf(slot.tasks.size() + 1));
            case "add" ->
                add(
                        slot,
                        words.subList(1, 3),
                        List.of(slot.tasks.size() + 1, slot.tasks.size() + 2).toString());
            case "blmove" ->
                slot.tasks.isEmpty()
                        ? new Step(slot, "null")
                        : new Step(
                                new Slot(
                                        slot.accounts,
                                        slot.tasks.subList(1, slot.tasks.size()),
                                        with(slot.open, slot.tasks.subList(0, 1)),
                                        slot.done),
                                slot.tasks.get(0));
            case "eval" ->
                slot.open.isEmpty() || words.get(1).equals(ENDLESS)
                        ? new Step(slot, words.get(1).equals(ENDLESS) ? "undone" : "null")
                        : new Step(
                                new Slot(
                                        slot.accounts,
                                        slot.tasks,
                                        slot.open.subList(1, slot.open.size()),
                                        with(slot.done, slot.open.subList(0, 1)).stream()
                                                .sorted()
                                                .toList()),
                                slot.open.get(0));
            case "all" ->
                new Step(
                        slot,
                        List.of(slot.accounts.get(0), slot.accounts.get(1), slot.tasks, slot.open) + " " + slot.done);
            default -> throw new IllegalStateException(call.toString());
        };
    }

    private static Step add(Slot slot, List<String> elements, String result) {
        return new Step(new Slot(slot.accounts, with(slot.tasks, elements), slot.open, slot.done), result);
    }

    private static List<String> with(List<String> list, List<String> more) {
        List<String> all = new ArrayList<>(list);
        all.addAll(more);
        return all;
    }
}
