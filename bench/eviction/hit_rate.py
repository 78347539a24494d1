"""Usage: hit_rate.py CLUSTER_PORT PLAIN_PORT REDIS_PORT.

RaftKV and Redis get the same requests, and room for the same number of keys. The hottest keys lie in database 1, the coldest in database 2,
and the others in database 0. RaftKV has those at its cluster port, in four shards.
"""

import itertools
import random
import sys
from collections.abc import Iterable, Sequence
from typing import Any

from redis import Redis, RedisCluster

KEYS, REQUESTS, SKEW, BATCH = 500_000, 1_000_000, 0.9, 500
HOT, WARM = 10_000, 100_000
TAGS = "abcd"  # One for each shard.
VALUE = b"x" * 400

Databases = Sequence[Any]  # Redis and RedisCluster have no common type.

weights = itertools.accumulate(rank**-SKEW for rank in range(1, KEYS + 1))
trace = random.Random(1).choices(range(KEYS), cum_weights=list(weights), k=REQUESTS)


def by_place(ranks: Iterable[int]) -> dict[tuple[int, str], list[str]]:
    """Groups the keys by their database and hash tag."""
    groups: dict[tuple[int, str], list[str]] = {}
    for rank in ranks:
        database = 1 if rank < HOT else 0 if rank < WARM else 2
        tag = TAGS[rank % len(TAGS) if database == 0 else 0]
        groups.setdefault((database, tag), []).append(f"{{{tag}}}:{rank:06}")
    return groups


def configure(databases: Databases, policy: str, max_bytes: int) -> None:
    for database in databases:
        database.flushdb()
    databases[1].config_set("maxmemory-policy", policy)
    databases[1].config_set("maxmemory", max_bytes)


def hit_rate(databases: Databases) -> float:
    """Stores each key that is missing. Returns the percentage of hits in the second half of the trace."""
    misses = 0
    for start in range(0, REQUESTS, BATCH):
        for (database, _), keys in by_place(trace[start : start + BATCH]).items():
            missing = [key for key, value in zip(keys, databases[database].mget(keys)) if value is None]
            if missing:
                databases[database].mset(dict.fromkeys(missing, VALUE))
            misses += len(missing) if start >= REQUESTS // 2 else 0
    return 100 - 100 * misses / (REQUESTS // 2)


def size(databases: Databases) -> int:
    return sum(
        database.dbsize(target_nodes="primaries") if isinstance(database, RedisCluster) else database.dbsize()
        for database in databases
    )


def bytes_for(databases: Databases, count: int) -> int:
    configure(databases, "noeviction", 0)
    ranks = list(dict.fromkeys(trace))[:count]
    for start in range(0, count, BATCH):
        for (database, _), keys in by_place(ranks[start : start + BATCH]).items():
            databases[database].mset(dict.fromkeys(keys, VALUE))
    return int(databases[1].info("memory")["used_memory"])


cluster_port, plain_port, redis_port = map(int, sys.argv[1:])
raftkv = [RedisCluster("127.0.0.1", cluster_port), Redis(port=plain_port, db=1), Redis(port=plain_port, db=2)]
redis = [Redis(port=redis_port, db=number) for number in range(3)]
for policy in ("allkeys-lru", "allkeys-lfu", "allkeys-random"):
    configure(raftkv, policy, 24 << 20)
    own = hit_rate(raftkv)
    configure(redis, policy, bytes_for(redis, size(raftkv)))
    other = hit_rate(redis)
    print(f"{policy}: RaftKV {own:.1f} % with {size(raftkv)} keys, Redis {other:.1f} % with {size(redis)} keys", flush=True)
