package io.raftkv.protocol;

import io.raftkv.config.Internal;
import java.util.List;

/**
 * The names of all commands of Redis 8 and Valkey 9. The reply to an unsupported command then differs from the reply to a typing error, and the rules of a
 * user may name the command.
 */
public final class RedisNames {
    private static final String ALL = """
            acl append arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset
            arnext arop arring arscan arseek arset asking auth bgrewriteaof bgsave bitcount bitfield bitfield_ro bitop
            bitpos blmove blmpop blpop brpop brpoplpush bzmpop bzpopmax bzpopmin client cluster clusterscan command
            commandlog config copy dbsize debug decr decrby del delex delifeq digest discard dump echo eval eval_ro evalsha
            evalsha_ro exec exists expire expireat expiretime failover fcall fcall_ro flushall flushdb function geoadd
            geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch geosearchstore
            get getbit getdel getex getrange getset hdel hello hexists hexpire hexpireat hexpiretime hget hgetall hgetdel
            hgetex hincrby hincrbyfloat hkeys hlen hmget hmset hotkeys hpersist hpexpire hpexpireat hpexpiretime hpttl
            hrandfield hscan hset hsetex hsetnx hstrlen httl hvals incr incrby incrbyfloat increx info keys lastsave latency
            lcs lindex linsert llen lmove lmpop lolwut lpop lpos lpush lpushx lrange lrem lset ltrim memory mget migrate
            module monitor move mset msetex msetnx multi object persist pexpire pexpireat pexpiretime pfadd pfcount pfdebug
            pfmerge pfselftest ping psetex psubscribe psync pttl publish pubsub punsubscribe quit randomkey readonly
            readwrite rename renamenx replconf replicaof reset restore restore-asking role rpop rpoplpush rpush rpushx sadd
            save scan scard script sdiff sdiffstore select set setbit setex setnx setrange shutdown sinter sintercard
            sinterstore sismember slaveof slowlog smembers smismember smove sort sort_ro spop spublish srandmember srem
            sscan ssubscribe strlen subscribe substr sunion sunionstore sunsubscribe swapdb sync time touch trimslots ttl
            type unlink unsubscribe unwatch vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem
            vsetattr vsim wait waitaof watch xack xackdel xadd xautoclaim xcfgset xclaim xdel xdelex xgroup xidmprecord
            xinfo xlen xnack xpending xrange xread xreadgroup xrevrange xsetid xtrim zadd zcard zcount zdiff zdiffstore
            zincrby zinter zintercard zinterstore zlexcount zmpop zmscore zpopmax zpopmin zrandmember zrange zrangebylex
            zrangebyscore zrangestore zrank zrem zremrangebylex zremrangebyrank zremrangebyscore zrevrange zrevrangebylex
            zrevrangebyscore zrevrank zscan zscore zunion zunionstore
            """;

    /** The beginnings of the names of commands in the modules of Redis. */
    public static final List<String> MODULES =
            List.of("bf.", "cf.", "cms.", "ft.", "json.", "tdigest.", "topk.", "ts.");

    /** The subcommands that RaftKV does not have. Most of them manage the nodes and slots of a Redis cluster. */
    public static final List<String> SUBCOMMANDS = List.of("""
            client|import-source cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|cancelslotmigrations
            cluster|count-failure-reports cluster|delslots cluster|delslotsrange cluster|failover cluster|flushslot
            cluster|flushslots cluster|forget cluster|getslotmigrations cluster|meet cluster|migrateslots cluster|migration
            cluster|replicate cluster|reset cluster|saveconfig cluster|set-config-epoch cluster|setslot cluster|syncslots
            module|load module|loadex module|unload
            """.strip().split("\\s+"));

    /** The categories that RaftKV does not have, and the subcommands of commands that it does not have. */
    private static final List<String> IN_RULES = List.of("""
            @array @bloom @cms @cuckoo @json @search @tdigest @timeseries @topk commandlog|get commandlog|help commandlog|len
            commandlog|reset hotkeys|get hotkeys|help hotkeys|reset hotkeys|start hotkeys|stop
            """.strip().split("\\s+"));

    private RedisNames() {}

    /** Returns whether a name in lower case is a category, a subcommand or a module's command that only Redis has. A rule for it has no effect. */
    @Internal
    public static boolean isOnlyInRules(String name) {
        return IN_RULES.contains(name)
                || SUBCOMMANDS.contains(name)
                || MODULES.stream().anyMatch(name::startsWith);
    }

    public static List<String> all() {
        return List.of(ALL.strip().split("\\s+"));
    }
}
