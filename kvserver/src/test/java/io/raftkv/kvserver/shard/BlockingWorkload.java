package io.raftkv.kvserver.shard;

import io.raftkv.raft.sim.Client;
import io.raftkv.raft.sim.Model;
import io.raftkv.raft.sim.Operation;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Adds elements to a few lists, and takes them with commands that wait. All elements are different. The model is a plain list: a command
 * whose time was over returns null, so the list must have been empty at some time.
 */
final class BlockingWorkload extends SimulatedWorkload<BlockingWorkload.Call> implements Model<BlockingWorkload.Call> {
    /** @param leavesAfterMs when the client closes its connection; 0 for never */
    record Call(List<String> words, int leavesAfterMs) implements SimulatedShard.Sent {
        Call(String... words) {
            this(List.of(words), 0);
        }

        @Override
        public String toString() {
            return String.join(" ", words);
        }
    }

    private static final int KEYS = 2;
    /** Clients use other keys after this time, so that the history of a key is short. */
    private static final long KEY_LIFE_MS = 6_000;
    /** Shorter than the time-out of the clients. */
    private static final int MAX_WAIT_MS = 1_500;

    private static final AtomicLong WAITS = new AtomicLong();

    /** The element behind each one, as far as LRANGE has shown it. The checker need not try other orders of their pushes. */
    private final Map<String, String> successors = new HashMap<>();

    /** Returns the number of commands in all runs that got an element after some time. */
    static long waits() {
        return WAITS.get();
    }

    @Override
    public Call next(Client client) {
        String key = key(client);
        String element = client.id() + "." + client.nextNumber();
        return switch (client.random().nextInt(12)) {
            case 0, 1, 2 -> new Call("rpush", key, element);
            case 3, 4 -> new Call("rpush", key, element, element + "+");
            case 5 -> new Call("lpop", key);
            case 6 -> new Call("lrange", key, "0", "-1");
            case 7 -> new Call("blmove", key, key, "LEFT", "LEFT", wait(client)); // Puts the element back.
            case 8 ->
                new Call(
                        List.of("blpop", key, wait(client)), 1 + client.random().nextInt(MAX_WAIT_MS));
            default -> new Call("blpop", key, wait(client));
        };
    }

    private static String wait(Client client) {
        int ms = 1 + client.random().nextInt(1 + client.random().nextInt(MAX_WAIT_MS));
        return ms / 1000 + "." + String.valueOf(1000 + ms % 1000).substring(1);
    }

    private static String key(Client client) {
        return "q" + client.random().nextInt(KEYS) + "t" + client.elapsedMs() / KEY_LIFE_MS;
    }

    /** The last requests show the elements that are left. */
    @Override
    public Call last(Client client, int number) {
        return number < 4 ? next(client) : number == 4 ? new Call("lrange", key(client), "0", "-1") : null;
    }

    @Override
    public Call nextRead(Client client) {
        return new Call("lrange", key(client), "0", "-1");
    }

    @Override
    public Model<Call> model() {
        return this;
    }

    @Override
    public String key(Call call) {
        return call.words().get(1);
    }

    @Override
    public List<Operation<Call>> relevant(List<Operation<Call>> ofOneKey) {
        successors.clear();
        ofOneKey.forEach(this::noteSuccessors);
        Set<String> shown = ofOneKey.stream()
                .map(Operation::result)
                .flatMap(result -> result instanceof SimulatedShard.Executed executed
                        ? Stream.of(text(executed.reply()).split("[\\[\\], ]"))
                        : Stream.empty())
                .collect(Collectors.toSet());
        return ofOneKey.stream()
                .map(operation -> operation.isKnown() ? withText(operation) : simplified(operation, shown))
                .toList();
    }

    private void noteSuccessors(Operation<Call> operation) {
        if (operation.input().words().get(0).equals("lrange")
                && operation.result() instanceof SimulatedShard.Executed executed) {
            List<String> elements = executed.reply().asList(RespValue::asText);
            for (int i = 1; i < elements.size(); i++) {
                successors.put(elements.get(i - 1), elements.get(i));
            }
        }
    }

    /**
     * Removes what no reply can tell apart from an operation with an unknown outcome: the kind of a pop, and elements that no reply shows.
     * Otherwise the checker would try each order of such operations.
     */
    private static Operation<Call> simplified(Operation<Call> unknown, Set<String> shown) {
        List<String> words = new ArrayList<>(unknown.input().words());
        if (words.get(0).equals("blpop")) {
            words = List.of("lpop", words.get(1));
        } else if (words.get(0).equals("rpush")) {
            words.subList(2, words.size()).replaceAll(element -> shown.contains(element) ? element : "?");
        }
        return new Operation<>(
                unknown.client(), new Call(words, 0), unknown.called(), unknown.returned(), unknown.result());
    }

    /** Returns the operation with its reply as text, in which all kinds of null are equal. */
    private static Operation<Call> withText(Operation<Call> operation) {
        if (!(operation.result() instanceof SimulatedShard.Executed executed)) {
            return operation;
        }
        if (operation.input().words().get(0).startsWith("bl")
                && !executed.reply().isNull()
                && operation.returned() - operation.called() > 50_000_000) {
            WAITS.incrementAndGet();
        }
        return new Operation<>(
                operation.client(),
                operation.input(),
                operation.called(),
                operation.returned(),
                text(executed.reply()));
    }

    private static String text(RespValue reply) {
        if (reply instanceof RespValue.Array array) {
            return array.items().stream().map(BlockingWorkload::text).toList().toString();
        }
        return reply.isNull() ? "null" : reply.asText();
    }

    @Override
    public Step step(Object state, Call call) {
        List<?> before = state == null ? List.of() : (List<?>) state;
        List<String> words = call.words();
        List<Object> after = new ArrayList<>(before);
        String name = words.get(0);
        if (name.equals("rpush")) {
            String due = before.isEmpty() ? null : successors.get(before.get(before.size() - 1));
            if (due != null && !due.equals(words.get(2))) {
                return new Step(before, "impossible");
            }
            after.addAll(words.subList(2, words.size()));
            return new Step(after, String.valueOf(after.size()));
        } else if (name.equals("lrange")) {
            return new Step(before, before.toString());
        } else if (before.isEmpty()) {
            return new Step(before, "null");
        }
        Object first = after.remove(0);
        return switch (name) {
            case "blmove" -> new Step(before, first);
            case "blpop" -> new Step(after, List.of(words.get(1), first).toString());
            default -> new Step(after, first);
        };
    }
}
