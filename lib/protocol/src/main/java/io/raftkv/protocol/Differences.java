package io.raftkv.protocol;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * How commands differ from Redis 7.0, and why. The page docs/commands.md shows these sentences.
 *
 * <p>Threads: immutable.
 */
final class Differences {
    /** The commands, and a sentence after the colon. */
    private static final String TEXT = """
            acl: Changes the users of the whole cluster. There is no ACL file. [protocol.md](protocol.md#users) has the details.
            blpop brpop blmove brpoplpush blmpop bzpopmin bzpopmax bzmpop: Of several keys with elements, the first one counts, whatever key has changed first.
            client: `PAUSE` pauses neither `CLIENT` nor `CONFIG`, so that `UNPAUSE` always works.
            cluster: Every server is a master with the hash slots that it leads. There are no replicas. `SLOT-STATS` comes from Redis 8.2.
            command: `DOCS` has no descriptions of arguments.
            config: Changes last until the server is restarted, except that of `requirepass`, which belongs to the whole cluster.
            dbsize keys randomkey scan: Covers the shards that this server leads, as a node of a Redis cluster does.
            delex digest: Comes from Redis 8.4.
            dump: Does not compress, because replicas would spend time on it.
            eval evalsha eval_ro evalsha_ro fcall fcall_ro: Has limits of steps and memory, and must declare its keys: every replica runs the script.
            exec: The commands are one log entry. A watched key that was absent at `WATCH` and is absent now counts as unchanged.
            flushall flushdb: Empties the whole cluster, whatever server receives it.
            function: Reaches all shards. Each call runs the library anew, so that all replicas have the same variables.
            hgetall hkeys hvals hscan hrandfield: The fields have no particular order. Redis keeps the order of insertion in small hashes.
            memory: `USAGE` returns the logical bytes, which are equal on all servers.
            move swapdb: Works at the port for clients without cluster support. Others get an error, as in a Redis cluster.
            multi: Besides commands on keys, only `PING`, `ECHO`, `TIME`, `UNWATCH`, `PUBLISH` and `SPUBLISH` can be queued.
            object: `ENCODING` returns the name that Redis gives to a new value of this size. `IDLETIME` is always 0, because reads leave no trace.
            pfcount: Does not store its result in the value, because a read changes nothing.
            publish: In scripts, the reply is 0, because replicas do not know the subscribers.
            readonly readwrite: Has no effect, because the leader serves all reads.
            script: Reaches all shards. `DEBUG` is not supported. `KILL` is not needed, because scripts have limits.
            select: Cluster clients have only database 0, as in a Redis cluster.
            smembers sscan srandmember spop: The members have no particular order. Redis sorts small sets of integers.
            sentinel: Works only at the port for clients without cluster support.
            set: The conditions `IFEQ`, `IFNE`, `IFDEQ` and `IFDNE` come from Redis 8.4.
            sort sort_ro: `ALPHA` compares bytes, because servers could have different locales.
            time: In transactions and scripts, returns the time of the cluster.
            wait: Returns at once, because a write has its reply only after a majority has stored it.
            xadd xtrim: Removes at most 10,000 entries after a `~` without `LIMIT`.
            xgroup: Names of groups and consumers have at most 1,024 bytes.
            zadd zincrby: The score `-0` is stored as `0`. Redis does so in small sorted sets only.
            """;

    private static final Map<String, String> BY_COMMAND = new TreeMap<>();

    static {
        for (String line : TEXT.split("\n", -1)) {
            int colon = line.indexOf(": ");
            for (String command : colon < 0
                    ? List.<String>of()
                    : List.of(line.substring(0, colon).split(" ", -1))) {
                BY_COMMAND.put(command, line.substring(colon + 2));
            }
        }
    }

    private Differences() {}

    /** Returns the sentences by the names of the commands. */
    static Map<String, String> all() {
        return BY_COMMAND;
    }
}
