package io.raftkv.protocol;

import io.raftkv.resp.CommandDetails;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.KeySpec;
import io.raftkv.resp.KeySpec.Begin;
import io.raftkv.resp.KeySpec.Find;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What COMMAND says about commands for client libraries, besides arity, flags and keys: what happens to the keys, how a client of a
 * cluster should send the command, and the categories of Redis's ACL. All of it is equal to Redis 7.0.
 *
 * <p>Threads: immutable.
 */
final class ClientHints {
    /**
     * What happens to the keys. A command that is missing here reads its keys ({@code RO access}), or updates them
     * ({@code RW access update}). The keys are where the row of the command says, or at {@code @first..last}, or in the first half of
     * these arguments ({@code /2}). {@code #2} means that argument 2 is the number of keys, and {@code WORD@5} that the search for a word
     * begins at argument 5.
     */
    private static final String KEYS = """
            RO : exists hexists hlen hstrlen llen memory|usage scard sismember strlen touch type watch xlen zcard
            RO : object|encoding object|freq object|idletime object|refcount
            RO access #1 : sintercard zdiff zinter zintercard zunion
            RO access #2 : eval_ro evalsha_ro fcall_ro
            RO access @1; OW update @2 : copy
            RO access @1; OW update STORE@5; OW update STOREDIST@5 : georadiusbymember
            RO access @1; OW update STORE@6; OW update STOREDIST@6 : georadius
            RO access @1; RO access ? : sort_ro
            RO access @1; RO access ?; OW update ? : sort
            RO access STREAMS@1..-1/2 : xread
            RO access STREAMS@4..-1/2 : xreadgroup
            RW access : pfcount
            RW access delete : blpop brpop bzpopmax bzpopmin getdel lpop rpop spop zpopmax zpopmin
            RW access delete #1 : lmpop zmpop
            RW access delete #2 : blmpop bzmpop
            RW access delete @1; OW insert @2 : renamenx
            RW access delete @1; OW update @2 : rename
            RW access delete @1; RW insert @2 : blmove brpoplpush lmove rpoplpush smove
            RW access insert @1; RO access @2..-1 : pfmerge
            RW access update #2 : eval evalsha fcall
            RW access update variable_flags : bitfield set
            RW delete : delex hdel lrem ltrim srem xautoclaim xdel xgroup|delconsumer xgroup|destroy xtrim
            RW delete : zrem zremrangebylex zremrangebyrank zremrangebyscore
            RW insert : append hsetnx linsert lpush lpushx pfadd rpush rpushx sadd xgroup|create xgroup|createconsumer
            RW update : expire expireat geoadd hmset hset lset persist pexpire pexpireat setrange xack xadd xclaim
            RW update : xgroup|setid xsetid zadd
            RW update @1; RO access @2..-1 : sinterstore
            RM delete : del unlink
            OW insert : msetnx setnx
            OW update : mset psetex restore setex
            OW update @1; RO access #2 : zdiffstore zinterstore zunionstore
            OW update @1; RO access @2 : geosearchstore zrangestore
            OW update @1; RO access @2..-1 : sdiffstore sunionstore
            OW update @2; RO access @3..-1 : bitop
            not_key : rkv.once rkv.session spublish ssubscribe sunsubscribe
            """;

    private static final String TIPS = """
            nondeterministic_output : client|info client|list cluster|getkeysinslot cluster|info cluster|links cluster|nodes
            nondeterministic_output : cluster|replicas cluster|shards cluster|slaves cluster|slots dump hrandfield hscan
            nondeterministic_output : object|encoding object|freq object|idletime object|refcount pttl spop srandmember sscan
            nondeterministic_output : time ttl xadd xautoclaim xclaim xinfo|consumers xpending xtrim zrandmember zscan
            nondeterministic_output request_policy:all_nodes response_policy:special : latency|doctor latency|graph
            nondeterministic_output request_policy:all_nodes response_policy:special : latency|histogram latency|history
            nondeterministic_output request_policy:all_nodes response_policy:special : latency|latest
            nondeterministic_output request_policy:all_shards response_policy:special : function|stats info memory|doctor
            nondeterministic_output request_policy:all_shards response_policy:special : memory|malloc-stats memory|stats
            nondeterministic_output request_policy:special : scan
            nondeterministic_output_order : function|list hgetall hkeys hvals module|list sdiff sinter smembers sunion
            request_policy:all_nodes nondeterministic_output : slowlog|get
            request_policy:all_nodes response_policy:agg_sum nondeterministic_output : slowlog|len
            request_policy:all_nodes response_policy:all_succeeded : config|set latency|reset slowlog|reset
            request_policy:all_shards nondeterministic_output : randomkey
            request_policy:all_shards response_policy:agg_logical_and : script|exists
            request_policy:all_shards nondeterministic_output_order : keys
            request_policy:all_shards response_policy:agg_min : wait
            request_policy:all_shards response_policy:agg_sum : dbsize
            request_policy:all_shards response_policy:all_succeeded : memory|purge ping
            request_policy:all_shards response_policy:one_succeeded : function|kill script|kill
            request_policy:multi_shard : mget
            request_policy:multi_shard response_policy:agg_min : msetnx
            request_policy:multi_shard response_policy:agg_sum : del exists touch unlink
            request_policy:multi_shard response_policy:all_succeeded : mset
            """;

    /** The categories of all commands of a group, without those that follow from the flags. */
    private static final Map<String, Set<String>> OF_GROUP = Map.ofEntries(
            Map.entry("bitmap", Set.of("@bitmap")),
            Map.entry("connection", Set.of("@connection")),
            Map.entry("generic", Set.of("@keyspace")),
            Map.entry("geo", Set.of("@geo")),
            Map.entry("hash", Set.of("@hash")),
            Map.entry("hyperloglog", Set.of("@hyperloglog")),
            Map.entry("list", Set.of("@list")),
            Map.entry("scripting", Set.of("@scripting")),
            Map.entry("set", Set.of("@set")),
            Map.entry("sorted-set", Set.of("@sortedset")),
            Map.entry("stream", Set.of("@stream")),
            Map.entry("string", Set.of("@string")),
            Map.entry("transactions", Set.of("@transaction")));

    /** The exceptions from {@link #OF_GROUP}. */
    private static final String CATEGORIES = """
            @admin @dangerous : lastsave role
            @connection : readonly readwrite routing wait
            @cluster : rkv.status rkv.transfer
            @dangerous : info
            @dangerous @keyspace : flushall flushdb keys restore swapdb
            @dangerous @list @set @sortedset : sort sort_ro
            @keyspace : dbsize
            """;

    private static final Pattern PLACE =
            Pattern.compile(" (?:([A-Z]*)@(\\d+)(?:\\.\\.(-?\\d+))?(?:/(\\d+))?|#(\\d+)|(\\?))$");
    private static final Find ONE = new Find(false, 0, 1, 0);
    private static final Find COUNTED = new Find(true, 0, 1, 0);

    private static final Map<String, String> KEYS_OF = table(KEYS);
    private static final Map<String, String> TIPS_OF = table(TIPS);
    private static final Map<String, String> CATEGORIES_OF = table(CATEGORIES);

    private ClientHints() {}

    private static Map<String, String> table(String text) {
        Map<String, String> table = new HashMap<>();
        text.lines().forEach(line -> {
            String[] halves = line.split(" : ", 2);
            for (String name : halves[1].split(" ")) {
                table.put(name, halves[0]);
            }
        });
        return table;
    }

    /** Returns a command, and its subcommands, with their hints. */
    static CommandSpec complete(CommandSpec row) {
        List<String> tips = TIPS_OF.containsKey(row.name())
                ? List.of(TIPS_OF.get(row.name()).split(" "))
                : row.details().tips();
        return (isContainer(row) ? withoutKeys(row) : row)
                .with(new CommandDetails(
                        row.details().usage(),
                        categories(row),
                        tips,
                        keySpecs(row),
                        row.details().subcommands().stream()
                                .map(ClientHints::complete)
                                .toList()));
    }

    /** Returns whether a command does nothing without a subcommand. Then flags and keys are those of the subcommands. */
    private static boolean isContainer(CommandSpec row) {
        return !row.details().subcommands().isEmpty() && row.arity() < -1;
    }

    private static CommandSpec withoutKeys(CommandSpec row) {
        return new CommandSpec(row.name(), row.arity(), Set.of(), 0, 0, 0, row.summary(), row.group(), row.since());
    }

    private static Set<String> categories(CommandSpec row) {
        String listed = CATEGORIES_OF.get(row.name());
        if (listed != null) {
            return Set.of(listed.split(" "));
        }
        Set<String> own = row.details().categories();
        return isContainer(row) || !own.isEmpty() ? own : OF_GROUP.getOrDefault(row.group(), Set.of());
    }

    private static List<KeySpec> keySpecs(CommandSpec row) {
        if (row.firstKey() == 0 && row.finder() == null
                || !row.details().subcommands().isEmpty()) {
            return List.of();
        }
        String usual = row.flags().contains("write") ? "RW access update" : "RO access";
        return Stream.of(KEYS_OF.getOrDefault(row.name(), usual).split("; "))
                .map(text -> keySpec(text, row))
                .toList();
    }

    private static KeySpec keySpec(String text, CommandSpec row) {
        Matcher place = PLACE.matcher(text);
        if (!place.find()) {
            int last = row.lastKey() < 0 ? row.lastKey() : row.lastKey() - row.firstKey();
            return new KeySpec(
                    List.of(text.split(" ")), new Begin(null, row.firstKey()), new Find(false, last, row.keyStep(), 0));
        }
        List<String> flags = List.of(text.substring(0, place.start()).split(" "));
        if (place.group(6) != null) {
            return new KeySpec(flags, new Begin(null, 0), ONE);
        } else if (place.group(5) != null) {
            return new KeySpec(flags, new Begin(null, Integer.parseInt(place.group(5))), COUNTED);
        }
        String word = place.group(1).isEmpty() ? null : place.group(1);
        return new KeySpec(
                flags,
                new Begin(word, Integer.parseInt(place.group(2))),
                new Find(false, number(place.group(3), 0), 1, number(place.group(4), 0)));
    }

    private static int number(@Nullable String text, int otherwise) {
        return text == null ? otherwise : Integer.parseInt(text);
    }
}
