package io.raftkv.kvserver.migration;

import io.raftkv.raft.sim.Model;
import io.raftkv.raft.sim.Operation;
import io.raftkv.raft.sim.checks.LinearizabilityChecker;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The calls of all clients on all keys. They are strictly serializable if they are linearizable on the keyspace as one object. */
class KeyspaceHistory implements Model<KeyspaceHistory.Call> {
    /** Deletes its key if that has the value of the argument. */
    static final String RELEASE = "return(redis.call('GET',KEYS[1])==ARGV[1])and(redis.call('DEL',KEYS[1]))or(0)";

    private static final String IMPOSSIBLE = "impossible";

    /**
     * Commands that take effect at one moment.
     *
     * @param watched the values that the client has read after WATCH
     * @param marker a key that exists at the end only if the call was executed; or null
     * @param place counts the calls of a client that has pipelined them; 0 for others
     */
    record Call(int client, List<String> commands, Map<String, String> watched, String marker, int place) {}

    /**
     * @param places of the last pipelined call in each {@linkplain #linesOf line}
     * @param flushes lets each flush change the state. The checker would not try a later place for it otherwise
     */
    private record State(Map<String, String> values, Map<String, Integer> places, int flushes) {}

    private final SimWorld world;
    private final boolean ordersByKey;
    private final List<Operation<Call>> operations = new ArrayList<>();
    /** A write on a lost connection may take effect after later calls of its client. */
    private final Set<Call> late = new HashSet<>();

    /** The calls whose replies have each word. */
    private final Map<String, List<Call>> witnesses = new HashMap<>();

    /** @param ordersByKey whether only the commands of each key keep their order in a pipeline */
    KeyspaceHistory(SimWorld world, boolean ordersByKey) {
        this.ordersByKey = ordersByKey;
        this.world = world;
    }

    /** Returns the receiver of an array with the replies to the commands, or of the error for all. */
    Consumer<RespValue> begin(Call call) {
        long called = world.nowNanos();
        return reply -> {
            String code = Caller.codeOf(reply);
            if (code.equals("UNKNOWN")) {
                operations.add(new Operation<>(call.client, call, called, Operation.NEVER, ""));
            } else if (reply instanceof RespValue.Array) {
                List<String> results = reply.asList(KeyspaceHistory::text).subList(0, call.commands.size());
                operations.add(new Operation<>(call.client, call, called, world.nowNanos(), results));
            } else if (!reply.isNull()
                    && !List.of("TRYAGAIN", "CLUSTERDOWN", "MOVED").contains(code)) {
                throw world.failure(call + " has received " + reply);
            }
        };
    }

    static String text(RespValue value) {
        if (value instanceof RespValue.Array) {
            return value.asList(KeyspaceHistory::text).toString();
        } else if (value instanceof RespValue.Int number) {
            return Long.toString(number.value());
        }
        return value.isNull() ? "null" : value.isError() ? value.errorMessage() : value.asText();
    }

    /** Returns the markers of the calls without a reply. */
    List<String> openMarkers() {
        return operations.stream()
                .filter(one -> !one.isKnown() && one.input().marker != null)
                .map(one -> one.input().marker)
                .toList();
    }

    void lostConnection(Call call) {
        late.add(call);
    }

    /** Returns whether a reply has the value of this SET. The search would be too long if all other calls could be late too. */
    private boolean isShown(Call call) {
        String[] words = call.commands.get(0).split(" ", -1);
        return words[0].equals("SET") && witnesses.containsKey(words[2]);
    }

    /** Drops a call that was never executed. */
    void drop(String marker) {
        operations.removeIf(one -> marker.equals(one.input().marker));
    }

    List<Operation<Call>> operations() {
        return operations;
    }

    void check() {
        operations.removeIf(
                one -> !one.isKnown() && one.input().commands.stream().allMatch(text -> text.matches("M?GET .*")));
        for (Operation<Call> one : operations) {
            for (String word : one.result().toString().split("[\\[\\], ]", -1)) {
                witnesses.computeIfAbsent(word, first -> new ArrayList<>()).add(one.input());
            }
        }
        late.removeIf(call -> !isShown(call));
        LinearizabilityChecker.check(operations, this).ifPresent(violation -> {
            throw world.failure("strict serializability: " + violation);
        });
    }

    @Override
    public String key(Call call) {
        return "all";
    }

    @Override
    public Step step(Object before, Call call) {
        State state = before == null ? new State(Map.of(), Map.of(), 0) : (State) before;
        // Later calls may overtake a late one, but a late one overtakes none.
        List<String> lateLines =
                linesOf(call).stream().map(line -> "late " + line).toList();
        List<String> lines = late.contains(call) ? lateLines : linesOf(call);
        boolean isOvertaken = Stream.concat(lines.stream(), lateLines.stream())
                .anyMatch(line -> call.place < state.places.getOrDefault(line, 0));
        if (isOvertaken
                || !call.watched.entrySet().stream()
                        .allMatch(seen -> seen.getValue().equals(String.valueOf(state.values.get(seen.getKey()))))) {
            return new Step(state, IMPOSSIBLE);
        }
        Map<String, String> values = new TreeMap<>(state.values);
        List<String> results = call.commands.stream()
                .map(command -> String.valueOf(execute(List.of(command.split(" ")), values)))
                .toList();
        Map<String, Integer> places = new TreeMap<>(state.places);
        lines.forEach(line -> places.put(line, call.place));
        return new Step(
                new State(values, places, state.flushes + (call.commands.contains("FLUSHDB") ? 1 : 0)), results);
    }

    /** Each value is written once. So no reply has it after it is gone. */
    @Override
    public List<Call> mustPrecede(Call call, Object before, Object after) {
        if (before == null) {
            return List.of();
        }
        return ((State) before)
                .values.values().stream()
                        .filter(value -> !((State) after).values.containsValue(value))
                        .flatMap(value -> witnesses.getOrDefault(value, List.of()).stream())
                        .toList();
    }

    /** Returns the names of the lines in which a call must keep its place. */
    private List<String> linesOf(Call call) {
        if (call.place == 0) {
            return List.of();
        }
        Stream<String> keys = Stream.of(call.commands.get(0).split(" ")).filter(AcrossClient.KEYS::contains);
        return (ordersByKey ? keys : Stream.of(""))
                .map(key -> call.client + key)
                .toList();
    }

    private static Object execute(List<String> words, Map<String, String> values) {
        List<String> args = words.subList(1, words.size());
        switch (words.get(0)) {
            case "GET":
                return values.get(args.get(0));
            case "MGET":
                return args.stream().map(values::get).toList();
            case "SET":
                return args.contains("NX")
                        ? values.putIfAbsent(args.get(0), args.get(1))
                        : values.put(args.get(0), args.get(1));
            case "GETDEL":
                return values.remove(args.get(0));
            case "EVAL":
                return values.remove(args.get(2), args.get(3)) ? 1 : 0;
            case "DEL":
                return args.stream().filter(key -> values.remove(key) != null).count();
            case "MSET":
                IntStream.range(0, args.size() / 2).forEach(i -> values.put(args.get(2 * i), args.get(2 * i + 1)));
                return "OK";
            case "MSETNX":
                boolean isFree =
                        IntStream.range(0, args.size() / 2).noneMatch(i -> values.containsKey(args.get(2 * i)));
                IntStream.range(0, isFree ? args.size() / 2 : 0)
                        .forEach(i -> values.put(args.get(2 * i), args.get(2 * i + 1)));
                return isFree ? 1 : 0;
            case "RENAME":
                String moved = values.remove(args.get(0));
                if (moved == null) {
                    return "ERR no such key";
                }
                values.put(args.get(1), moved);
                return "OK";
            case "FLUSHDB":
                values.clear();
                return "OK";
            default:
                throw new IllegalArgumentException("the model lacks " + words);
        }
    }
}
