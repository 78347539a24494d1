"""A lock, work queues and messages with redis-py. All keys are in one shard, whose leader is killed meanwhile. The lock never
has two holders, and no job is lost."""

import time
from concurrent.futures import ThreadPoolExecutor
from threading import Event, Lock

from cluster import eventually, kill_leader_of, redis
from redis.exceptions import RedisError

LOCK, LIST, STREAM, NEWS = "{work}lock", "{work}list", "{work}stream", "{work}news"
JOBS = [f"job-{i}" for i in range(200)]

all_produced = Event()
inside = Lock()


def produce():
    try:
        for i, job in enumerate(JOBS):
            if i == 100:
                kill_leader_of("{work}")
            eventually(lambda: redis.rpush(LIST, job))
            eventually(lambda: redis.xadd(STREAM, {"job": job}))
    finally:
        all_produced.set()


def lock_again_and_again():
    """Returns how often this thread was the holder."""
    times = 0
    while not all_produced.is_set():
        lock = redis.lock(LOCK, timeout=5, sleep=0.01)
        eventually(lock.acquire)
        assert inside.acquire(blocking=False), "the lock has two holders"
        time.sleep(0.002)
        inside.release()
        times += 1
        try:
            lock.release()
        except RedisError:
            pass  # The lock expires after its timeout.
    return times


def work_on_list(name):
    """Keeps each job in a list of this worker until it is done. BLPOP would lose a job together with its reply."""
    mine, done = f"{LIST}:{name}", set()
    while True:
        try:
            if job := redis.blmove(LIST, mine, timeout=1):
                done.add(job)
                redis.lrem(mine, 1, job)
            elif all_produced.is_set():
                return done.union(redis.lrange(mine, 0, -1))  # A restarted worker would begin with these.
        except RedisError:
            pass


def work_on_stream(name):
    """Works as a member of a group, and takes over the jobs of members that died."""
    done = set()
    while not all_produced.is_set() or redis.xinfo_groups(STREAM)[0]["lag"] or redis.xpending(STREAM, "group")["pending"]:
        try:
            new = redis.xreadgroup("group", name, {STREAM: ">"}, count=10, block=100)
            abandoned = redis.xautoclaim(STREAM, "group", name, min_idle_time=1000)[1]
            for entry, fields in abandoned + (new[0][1] if new else []):
                done.add(fields["job"])
                redis.xack(STREAM, "group", entry)
        except RedisError:
            redis.replace_default_node()  # redis-py asks this server for the keys of XREADGROUP, also if it is down.
    return done


def listen(last):
    """Returns after the last message. A subscription stays with its server, so this thread subscribes again after a failure."""
    while True:
        try:
            with redis.pubsub(ignore_subscribe_messages=True) as news:
                news.subscribe(NEWS)
                for message in news.listen():
                    if message["data"] == last:
                        return
        except RedisError:
            pass


redis.xgroup_create(STREAM, "group", mkstream=True)
redis.xadd(STREAM, {"job": "first"})
assert redis.xreadgroup("group", "dies", {STREAM: ">"})  # Never acknowledges its job.

with ThreadPoolExecutor(8) as threads:
    listener = threads.submit(listen, "the end")
    holders = [threads.submit(lock_again_and_again) for _ in range(3)]
    list_workers = [threads.submit(work_on_list, name) for name in "ab"]
    stream_workers = [threads.submit(work_on_stream, name) for name in "ab"]
    produce()
    assert all(holder.result() for holder in holders)
    assert set().union(*(worker.result() for worker in list_workers)) == set(JOBS)
    assert set().union(*(worker.result() for worker in stream_workers)) == {"first", *JOBS}
    eventually(lambda: redis.publish(NEWS, "the end") >= 0 and listener.done())  # Counts only receivers at one server.
redis.close()
