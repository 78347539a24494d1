"""Ordinary work with redis-py in cluster mode: strings, hashes, pipelines, expiry, scans and transactions. Four writers go
on while a leader is killed, and nothing that was acknowledged is lost."""

from concurrent.futures import ThreadPoolExecutor

from cluster import eventually, kill_leader_of, redis
from redis.exceptions import WatchError

WRITERS, ROUNDS, KILL_AT = 4, 100, 20


def try_each_type():
    assert redis.set("page", "home", ex=100)
    assert redis.get("page") == "home" and 0 < redis.ttl("page") <= 100
    assert redis.set("page", "other", nx=True) is None
    assert redis.incrby("hits", 5) == 5
    assert redis.hset("user", mapping={"name": "Ada", "visits": 1}) == 2
    assert redis.hincrby("user", "visits", 2) == 3
    assert redis.hgetall("user") == {"name": "Ada", "visits": "3"}
    assert redis.mget_nonatomic("page", "hits", "none") == ["home", "5", None]
    redis.set("brief", "x")
    assert redis.pexpire("brief", 300)
    eventually(lambda: redis.get("brief") is None)


def try_transactions():
    with redis.pipeline(transaction=True) as changes:
        assert changes.set("{bank}a", 100).incr("{bank}b").decr("{bank}b").execute()[1:] == [1, 0]
    with redis.pipeline(transaction=True) as changes:
        changes.watch("{bank}a")
        balance = int(changes.get("{bank}a"))
        redis.set("{bank}a", 70)  # Another client is faster.
        changes.multi()
        changes.set("{bank}a", balance - 50)
        changes.set("{bank}b", 50)
        try:
            changes.execute()
            raise AssertionError("the transaction must fail")
        except WatchError:
            pass
    assert redis.mget("{bank}a", "{bank}b") == ["70", "0"]


def write(writer):
    """Repeats each step until it is acknowledged. All steps can be repeated."""
    for i in range(ROUNDS):
        if writer == 0 and i == KILL_AT:
            kill_leader_of("log:0:0")
        eventually(lambda: redis.set(f"log:{writer}:{i}", i))
        eventually(lambda: redis.pipeline().hset(f"fields:{writer}", i, i).expire(f"fields:{writer}", 100).execute())
        with redis.pipeline(transaction=True) as both:
            eventually(lambda: both.set(f"{{twins:{writer}}}a", i).set(f"{{twins:{writer}}}b", i).execute())


def check(writer):
    assert len(redis.hgetall(f"fields:{writer}")) == ROUNDS
    assert redis.mget(f"{{twins:{writer}}}a", f"{{twins:{writer}}}b") == [str(ROUNDS - 1)] * 2


try_each_type()
try_transactions()
with ThreadPoolExecutor(WRITERS) as threads:
    list(threads.map(write, range(WRITERS)))
    list(threads.map(check, range(WRITERS)))
expected = {f"log:{writer}:{i}" for writer in range(WRITERS) for i in range(ROUNDS)}
eventually(lambda: set(redis.scan_iter("log:*")) == expected)  # A scan misses a shard that changes its leader meanwhile.
assert sorted(redis.mget_nonatomic(expected), key=int) == sorted((key.split(":")[2] for key in expected), key=int)
redis.close()
