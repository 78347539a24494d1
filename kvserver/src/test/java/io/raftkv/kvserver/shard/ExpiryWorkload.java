package io.raftkv.kvserver.shard;

import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.Client;
import io.raftkv.raft.sim.Model;
import io.raftkv.raft.sim.Operation;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;

/** Sends commands for a few hot keys or fields that expire soon. {@link ExpiryModel} checks the replies. */
final class ExpiryWorkload extends SimulatedWorkload<ExpiryWorkload.Call> {
    /**
     * A command on one key. {@code executed} is null while there is no reply.
     *
     * @param meaning the command on a string
     * @param isOnField whether the same is done to a field of a hash, which has other such fields
     */
    record Call(List<String> meaning, boolean isOnField, SimulatedShard.Executed executed)
            implements SimulatedShard.Sent {
        Call(String... words) {
            this(List.of(words), false, null);
        }

        @Override
        public List<String> words() {
            if (!isOnField) {
                return meaning;
            }
            String name = meaning.get(0);
            String field = meaning.get(1);
            List<String> words =
                    new ArrayList<>(List.of(name.equals("set") ? "hsetex" : "h" + name, "hash" + field.substring(2)));
            meaning.stream()
                    .skip(name.equals("set") ? 3 : 2)
                    .forEach(option -> words.add(option.equals("NX") ? "FNX" : option));
            words.addAll(name.equals("get") ? List.of(field) : List.of("FIELDS", "1", field));
            words.addAll(name.equals("set") ? List.of(meaning.get(2)) : List.of());
            return words;
        }

        /** Returns the reply that the command on a string would have. */
        RespValue meaningOf(RespValue reply) {
            if (!isOnField || reply.isError() || meaning.get(0).equals("get")) {
                return reply;
            }
            return switch (meaning.get(0)) {
                case "set" -> reply.asLong() == 1 ? RespValue.ok() : RespValue.nil();
                case "pexpire", "persist" ->
                    RespValue.integer(reply.asList().get(0).asLong() > 0 ? 1 : 0);
                default -> reply.asList().get(0);
            };
        }

        @Override
        public String toString() {
            return String.join(" ", words());
        }
    }

    private static final int HOT_KEYS = 3;
    /** Clients use other keys after this time, so that the history of a key is short. */
    private static final long KEY_LIFE_MS = 8_000;

    private static final int MAX_TTL_MS = 3_000;
    /** How long an expired key may stay in the memory of an idle group. */
    private static final long REMOVED_WITHIN_MS = 1_000;

    private final boolean usesFields;

    ExpiryWorkload(boolean usesFields) {
        this.usesFields = usesFields;
    }

    @Override
    public Call next(Client client) {
        return new Call(nextOnString(client).meaning, usesFields, null);
    }

    private static Call nextOnString(Client client) {
        String key = key(client);
        String value = client.id() + "." + client.nextNumber();
        String ttl =
                String.valueOf(1 + client.random().nextInt(1 + client.random().nextInt(MAX_TTL_MS)));
        return switch (client.random().nextInt(16)) {
            case 0, 1, 2 -> new Call("set", key, value, "PX", ttl);
            case 3, 4 -> new Call("set", key, value, "NX", "PX", ttl);
            case 5 -> new Call("set", key, value, "PXAT", String.valueOf(client.rightTimeMs() + Long.parseLong(ttl)));
            case 6 -> new Call("pexpire", key, ttl);
            case 7 -> new Call(client.random().nextBoolean() ? "persist" : "getdel", key);
            case 8, 9 -> new Call("pttl", key);
            case 10 -> new Call("pexpiretime", key);
            default -> new Call("get", key);
        };
    }

    @Override
    public Call nextRead(Client client) {
        return new Call(List.of(client.random().nextInt(4) == 0 ? "pttl" : "get", key(client)), usesFields, null);
    }

    private static String key(Client client) {
        return "k" + client.random().nextInt(HOT_KEYS) + "t" + client.elapsedMs() / KEY_LIFE_MS;
    }

    /** The last key of each client expires while the group hibernates. */
    @Override
    public Call last(Client client, int number) {
        return number < 4
                ? next(client)
                : number == 4
                        ? new Call(
                                List.of("set", "last" + client.id(), "", "PX", String.valueOf(MAX_TTL_MS)),
                                usesFields,
                                null)
                        : null;
    }

    @Override
    public void checkIdle(SessionMachine machine, long clusterTimeMs) {
        long deadline = state(machine).engine().nextDeadlineMs();
        if (deadline < clusterTimeMs - REMOVED_WITHIN_MS) {
            throw new IllegalStateException(
                    "a key that expired at " + deadline + " still takes memory at " + clusterTimeMs);
        }
    }

    @Override
    public Model<Call> model() {
        return new ExpiryModel();
    }

    /** Returns the operation with the cluster time of its execution as a part of the input, for the model. */
    static Operation<Call> withTime(Operation<Call> operation) {
        if (!(operation.result() instanceof SimulatedShard.Executed executed)) {
            return operation;
        }
        RespValue reply = operation.input().meaningOf(executed.reply());
        Call input = new Call(
                operation.input().meaning,
                operation.input().isOnField,
                new SimulatedShard.Executed(reply, executed.fromMs(), executed.toMs()));
        return new Operation<>(operation.client(), input, operation.called(), operation.returned(), reply);
    }
}
