package io.raftkv.kvserver.across;

import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Divides commands among the shards of their keys, and puts the replies together again.
 *
 * <p>Threads: one.
 */
final class Plan {
    /** What one shard gets, in the order of the commands. */
    record Share(int shard, List<Watched> watched, List<Queued> commands) {}

    /** In the order of their shards. */
    private final SortedMap<Integer, Share> shares = new TreeMap<>();

    private final SlotOwners owners;
    private final List<Queued> commands;
    /** For each command, the shard of each key. A command in one shard has one number. */
    private final List<int[]> places;

    private boolean isDivided = true;
    private boolean hasMovedKeys;

    Plan(Routes routes, List<Watched> watched, List<Queued> commands) {
        this.owners = routes.owners();
        this.commands = commands;
        this.places = new ArrayList<>(commands.size());
        for (Watched key : watched) {
            int shard = owners.shardOf(key.key().hashSlot());
            hasMovedKeys |= !key.isValidIn(shard);
            share(shard).watched.add(key);
        }
        for (Queued queued : commands) {
            places.add(
                    queued.command().spec().name().equals("flushdb") ? addToAll(queued, routes.shards()) : add(queued));
        }
    }

    private Share share(int shard) {
        return shares.computeIfAbsent(shard, added -> new Share(shard, new ArrayList<>(), new ArrayList<>()));
    }

    private int[] addToAll(Queued queued, int shards) {
        int[] all = IntStream.range(0, shards).toArray();
        Arrays.stream(all).forEach(shard -> share(shard).commands.add(queued));
        return all;
    }

    private int[] add(Queued queued) {
        CommandSpec spec = queued.command().spec();
        byte[][] args = queued.args();
        int[] keys = spec.keys(args);
        if (keys.length == 0) {
            return addTo(shares.isEmpty() ? owners.shardOf(0) : shares.firstKey(), queued);
        }
        int[] shards = new int[keys.length];
        boolean isSpread = false;
        for (int i = 0; i < keys.length; i++) {
            shards[i] = owners.shardOf(KeySlot.of(args[keys[i]]));
            isSpread |= shards[i] != shards[0];
        }
        if (!isSpread) {
            return addTo(shards[0], queued);
        } else if (spec.keyStep() == 2 && args.length % 2 == 0) {
            // The last key has no value. One shard returns that error.
            return addTo(shards[0], new Queued(0, queued.command(), new byte[][] {args[0], args[1], args[2], args[1]}));
        }
        isDivided &= !AcrossSlots.isDependent(spec);
        separate(queued, keys, shards);
        return shards;
    }

    private int[] addTo(int shard, Queued queued) {
        share(shard).commands.add(queued);
        return new int[] {shard};
    }

    private void separate(Queued queued, int[] keys, int[] shards) {
        byte[][] args = queued.args();
        Map<Integer, List<byte[]>> pieces = new TreeMap<>();
        for (int i = 0; i < keys.length; i++) {
            List<byte[]> piece = pieces.computeIfAbsent(shards[i], added -> new ArrayList<>(List.of(args[0])));
            for (int at = keys[i]; at < keys[i] + queued.command().spec().keyStep(); at++) {
                piece.add(args[at]);
            }
        }
        pieces.forEach((shard, piece) -> addTo(shard, new Queued(0, queued.command(), piece.toArray(byte[][]::new))));
    }

    /** Returns false if a command spans shards that no shard can execute for its own keys. */
    boolean isDivided() {
        return isDivided;
    }

    /** Returns whether a watched key has left the shard that has given its version. */
    boolean hasMovedKeys() {
        return hasMovedKeys;
    }

    /** Returns the shares in the order of their shards. */
    List<Share> shares() {
        return List.copyOf(shares.values());
    }

    /**
     * Returns the replies to the commands, up to the first one for which a shard has none.
     *
     * @param replies an array for each shard
     */
    RespValue merge(Map<Integer, RespValue> replies) {
        if (replies.size() == 1) {
            return replies.values().iterator().next();
        }
        Map<Integer, Iterator<RespValue>> next = new HashMap<>();
        replies.forEach((shard, array) -> next.put(shard, array.asList().iterator()));
        List<RespValue> merged = new ArrayList<>(commands.size());
        for (int[] shards : places) {
            Map<Integer, RespValue> pieces = new TreeMap<>();
            for (int shard : shards) {
                Iterator<RespValue> ofShard = Objects.requireNonNull(next.get(shard));
                if (!pieces.containsKey(shard) && !ofShard.hasNext()) {
                    return RespValue.array(merged);
                }
                pieces.computeIfAbsent(shard, first -> ofShard.next());
            }
            merged.add(join(shards, pieces));
        }
        return RespValue.array(merged);
    }

    /** Adds up numbers, and puts the items of arrays in the order of their keys. All other pieces are equal. */
    private static RespValue join(int[] shards, Map<Integer, RespValue> pieces) {
        RespValue any = Objects.requireNonNull(pieces.get(shards[0]));
        if (pieces.size() == 1) {
            return any;
        }
        Optional<RespValue> error =
                pieces.values().stream().filter(RespValue::isError).findFirst();
        if (error.isPresent()) {
            return error.get();
        } else if (any instanceof RespValue.Int) {
            return RespValue.integer(
                    pieces.values().stream().mapToLong(RespValue::asLong).sum());
        } else if (!(any instanceof RespValue.Array)) {
            return any;
        }
        Map<Integer, Iterator<RespValue>> items = new HashMap<>();
        pieces.forEach((shard, array) -> items.put(shard, array.asList().iterator()));
        return RespValue.array(Arrays.stream(shards)
                .mapToObj(shard -> Objects.requireNonNull(items.get(shard)).next())
                .toList());
    }
}
