package io.raftkv.kvserver.migration;

import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Clients that move amounts between accounts, and their model. Each payment also writes a receipt, so the receipts of a state decide all its
 * balances. Most payments span shards in the shared database. The others use the whole database 1.
 */
final class Payments {
    private static final int ACCOUNTS = 12;

    private static final class Payment {
        String prefix;
        String receipt;
        String from;
        String to;
        int amount;
        long begunMs;
        long acknowledgedMs = Long.MAX_VALUE;
    }

    private final SimulatedCluster cluster;
    private final SimWorld world;
    private final List<Payment> payments = new ArrayList<>();

    Payments(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world;
    }

    /** Starts a client that pays until a time. */
    void addClient(long endNanos) {
        if (world.nowNanos() >= endNanos) {
            return;
        }
        int database = world.chance(0.2) ? 1 : 0;
        Payment payment = new Payment();
        payment.prefix = database == 0 ? "" : "1/";
        payment.receipt = "receipt-" + payments.size();
        payment.from = "account-" + world.random.nextInt(ACCOUNTS);
        payment.to = "account-" + world.random.nextInt(ACCOUNTS);
        payment.amount = 1 + world.random.nextInt(1_000);
        payment.begunMs = world.rightTimeMs();
        payments.add(payment);
        SimulatedConnection connection = cluster.server(cluster.anyServer()).connect(true);
        for (String command : List.of(
                "SELECT " + database,
                "MULTI",
                "DECRBY " + payment.from + " " + payment.amount,
                "INCRBY " + payment.to + " " + payment.amount,
                "INCR " + payment.receipt)) {
            connection.send(command, reply -> {});
        }
        connection.send("EXEC", reply -> {
            payment.acknowledgedMs = reply instanceof RespValue.Array ? world.rightTimeMs() : Long.MAX_VALUE;
            world.after(world.exponential(SimWorld.millis(10)), () -> addClient(endNanos));
        });
    }

    /** Throws unless a state has exactly the effects of all payments until some time, and of some that began before another one. */
    void check(Map<String, String> state, long leastMs, long mostMs) {
        Map<String, Long> model = new TreeMap<>();
        for (Payment payment : payments) {
            boolean isThere = state.containsKey(payment.prefix + payment.receipt);
            if (isThere ? payment.begunMs > mostMs : payment.acknowledgedMs < leastMs) {
                throw world.failure("the state from " + leastMs + " to " + mostMs + (isThere ? " has " : " lacks ")
                        + payment.receipt + ", begun at " + payment.begunMs + " and acknowledged at "
                        + payment.acknowledgedMs);
            } else if (isThere) {
                model.put(payment.prefix + payment.receipt, 1L);
                model.merge(payment.prefix + payment.from, (long) -payment.amount, Long::sum);
                model.merge(payment.prefix + payment.to, (long) payment.amount, Long::sum);
            }
        }
        for (String key :
                Stream.concat(model.keySet().stream(), state.keySet().stream()).toList()) {
            if (!String.valueOf(model.get(key)).equals(state.get(key))) {
                throw world.failure("after " + leastMs + ", " + key + " is " + state.get(key) + ", and in the model "
                        + model.get(key));
            }
        }
    }
}
