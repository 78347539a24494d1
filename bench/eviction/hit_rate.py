"""Usage: hit_rate.py RAFTKV_PORT REDIS_PORT. Both servers get the same requests, and room for the same number of keys."""

import itertools
import random
import sys

from redis import Redis

KEYS, REQUESTS, SKEW, BATCH = 500_000, 1_000_000, 0.9, 200
VALUE = b"x" * 400

weights = itertools.accumulate(rank**-SKEW for rank in range(1, KEYS + 1))
trace = [f"key:{rank:06}" for rank in random.Random(1).choices(range(KEYS), cum_weights=list(weights), k=REQUESTS)]


def configure(server: Redis, policy: str, max_bytes: int) -> None:
    server.flushall()
    server.config_set("maxmemory-policy", policy)
    server.config_set("maxmemory", max_bytes)


def hit_rate(server: Redis) -> float:
    """Stores each key that is missing. Returns the percentage of hits in the second half of the trace."""
    misses = 0
    for start in range(0, REQUESTS, BATCH):
        keys = trace[start : start + BATCH]
        missing = [key for key, value in zip(keys, server.mget(keys)) if value is None]
        server.mset(dict.fromkeys(missing, VALUE))
        misses += len(missing) if start >= REQUESTS // 2 else 0
    return 100 - 100 * misses / (REQUESTS // 2)


def bytes_for(server: Redis, keys: int) -> int:
    configure(server, "noeviction", 0)
    for start in range(0, keys, BATCH):
        server.mset({f"key:{rank:06}": VALUE for rank in range(start, min(start + BATCH, keys))})
    return int(server.info("memory")["used_memory"])


raftkv, redis = (Redis(port=int(port)) for port in sys.argv[1:])
for policy in ("allkeys-lru", "allkeys-lfu", "allkeys-random"):
    configure(raftkv, policy, 24 << 20)
    own = hit_rate(raftkv)
    configure(redis, policy, bytes_for(redis, raftkv.dbsize()))
    other = hit_rate(redis)
    print(f"{policy}: RaftKV {own:.1f} % with {raftkv.dbsize()} keys, Redis {other:.1f} % with {redis.dbsize()} keys")
