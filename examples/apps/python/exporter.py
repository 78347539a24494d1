"""Sends known commands, and compares the metrics of prometheus-redis-exporter with them. Redis must pass the same checks.

The arguments are the numbers of the running servers: first the one that gets the commands. Server N has the port 641N, and its exporter
912N. Number 0 is Redis, whose names of metrics stay in a file. A further exporter at port 9129 reads keys and a stream.
"""

import re
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from http.client import HTTPConnection
from pathlib import Path

from redis import Redis, ResponseError

# The metrics of Redis that a node lacks.
ABSENT = {
    "the allocator": r"allocator_.*|.*defrag_.*|memory_used_(startup|lua|scripts)_bytes",
    "child processes": r"cpu_.*_children_.*|latest_fork_seconds|module_fork_.*|.*_cow_size_bytes",
    "the threads of Redis": r"cpu_.*_main_thread_.*|io_thread.*|total_(reads|writes)_processed",
    "rewrites of the append-only file": r"aof_.*rewrite_(duration_sec|scheduled)",
    "its replication": r"repl_backlog_.*|replica_.*|replication_backlog_bytes|second_repl_offset|slave_expires_tracked_keys"
    r"|mem_clients_slaves|mem_not_counted_for_eviction_bytes|unexpected_error_replies|cluster_connections",
    "expiry by samples": r"expired_stale_percentage|expired_time_cap_reached_total",
    "its buffers and tables of clients; see mem_account_* of INFO": r"client_recent_max_.*|mem_clients_normal|clients_in_timeout_table",
    "MIGRATE, and optional checks of RESTORE": r"migrate_cached_sockets_total|dump_payload_sanitizations",
}
NAMES_OF_REDIS = Path("metrics-of-redis")
MEGABYTE = 1 << 20

Metrics = dict[str, float]
servers = sys.argv[1:]
own = servers[0]


def scrape(server: str = own) -> Metrics:
    connection = HTTPConnection("127.0.0.1", int(f"912{server}"))
    connection.request("GET", "/metrics")
    lines = connection.getresponse().read().decode()
    connection.close()
    metrics = {name: float(value) for name, value in re.findall(r"^redis_(.*) (\S+)$", lines, re.MULTILINE)}
    assert metrics["up"] == 1 and metrics['exporter_last_scrape_error{err=""}'] == 0, lines
    return metrics


def total() -> Metrics:
    """Returns the sums over all servers. The leader counts hits, misses, blocked clients, and expired and evicted keys."""
    all_metrics = [scrape(server) for server in servers]
    return {name: sum(metrics.get(name, 0) for metrics in all_metrics) for metrics in all_metrics for name in metrics}


def expect(read: Callable[[], Metrics], expected: Metrics) -> None:
    """Waits for the values: a follower applies a write after its reply."""
    deadline = time.monotonic() + 60
    while True:
        metrics = read()
        wrong = {name: (metrics.get(name), value) for name, value in expected.items() if metrics.get(name) != value}
        if not wrong:
            return
        assert time.monotonic() < deadline, f"found and expected: {wrong}"
        time.sleep(0.2)


@contextmanager
def connect(database: int, server: str = own) -> Iterator[Redis]:
    client = Redis("127.0.0.1", int(f"641{server}"), database)
    yield client
    client.connection_pool.disconnect()


def reset() -> None:
    redis.flushall()
    for server in servers:
        with connect(0, server) as client:
            client.config_resetstat()


def check_commands() -> None:
    for i in range(50):
        redis.set(f"key-{i}", i, ex=3600 if i < 20 else None)
    for i in range(80):
        redis.get(f"key-{i}")
    for i in range(7):
        redis.psetex(f"brief-{i}", 50, i)
    try:
        redis.lpush("key-0", "to a string")
    except ResponseError as error:
        assert "WRONGTYPE" in str(error)
    with connect(5) as other:
        other.mset({"a": 1, "b": 2, "c": 3})

    keys: Metrics = {'db_keys{db="db0"}': 50, 'db_keys_expiring{db="db0"}': 20, 'db_keys{db="db5"}': 3, 'db_keys{db="db1"}': 0}
    for server in servers:
        expect(partial(scrape, server), keys)
    counts: Metrics = {f'commands_total{{cmd="{name}"}}': n for name, n in {"set": 50, "get": 80, "psetex": 7, "mset": 1}.items()}
    counts |= {'commands_failed_calls_total{cmd="lpush"}': 1, 'errors_total{err="WRONGTYPE"}': 1, "total_error_replies": 1}
    expect(scrape, counts)
    expect(total, counts | {"keyspace_hits_total": 50, "keyspace_misses_total": 30, "expired_keys_total": 7, "evicted_keys_total": 0})

    before = scrape()
    for _ in range(1000):
        redis.echo("x" * 1000)
    after = scrape()
    # The scrapes and the other nodes add a little.
    for name, added in {"commands_processed_total": 1000, "net_input_bytes_total": 1e6, "net_output_bytes_total": 1e6}.items():
        assert added <= after[name] - before[name] < 1.2 * added, (name, before[name], after[name])
    assert after['commands_duration_seconds_total{cmd="echo"}'] > 0


def check_clients() -> None:
    with connect(0) as client, client.pubsub() as subscriber:
        subscriber.subscribe("news", "sport")
        subscriber.psubscribe("weather-*")
        waiting = client.connection_pool.get_connection("BLPOP")
        waiting.send_command("BLPOP", "empty", 0)
        # Also the first connection of this program, and that of the exporter.
        expect(scrape, {"connected_clients": 4, "pubsub_channels": 2, "pubsub_patterns": 1})
        expect(total, {"connected_clients": 3 + len(servers), "blocked_clients": 1})
    expect(total, {"connected_clients": 1 + len(servers), "blocked_clients": 0, "rejected_connections_total": 0})


def check_process() -> None:
    metrics = scrape()
    process = Path(f"/proc/{metrics['process_id']:.0f}")
    stat = (process / "stat").read_text().split()
    user, system, began, resident = int(stat[13]) / 100, int(stat[14]) / 100, int(stat[21]) / 100, int(stat[23]) * 4096
    age = float(Path("/proc/uptime").read_text().split()[0]) - began
    assert age - 60 < metrics["uptime_in_seconds"] <= age + 1, age  # A node counts from the start of its server.
    assert abs(metrics["start_time_seconds"] + metrics["uptime_in_seconds"] - time.time()) < 5
    assert abs(metrics["cpu_user_seconds_total"] - user) < 1 and abs(metrics["cpu_sys_seconds_total"] - system) < 1
    assert 0.8 < metrics["memory_used_rss_bytes"] / resident < 1.2, resident


def check_keys() -> None:
    with connect(2) as client:
        client.set("checked:number", 42)
        client.rpush("checked:list", *"abc")
        client.hset("checked:hash", mapping={"a": 1, "b": 2})
        client.sadd("checked:set", *"abcd")
        client.zadd("checked:ranks", {"a": 1})
        for i in range(1, 6):
            client.xadd("events", {"n": i}, id=f"{i}-0")
        client.xgroup_create("events", "readers", "0")
        client.xreadgroup("readers", "first", {"events": ">"}, count=2)
    sizes = {"number": 2, "list": 3, "hash": 2, "set": 4, "ranks": 1}
    expected: Metrics = {f'key_size{{db="db2",key="checked:{name}"}}': size for name, size in sizes.items()}
    expected |= {
        'key_value{db="db2",key="checked:number"}': 42,
        'stream_length{db="db2",stream="events"}': 5,
        'stream_groups{db="db2",stream="events"}': 1,
        'stream_last_generated_id{db="db2",stream="events"}': 5,
        'stream_group_consumers{db="db2",group="readers",stream="events"}': 1,
        'stream_group_messages_pending{db="db2",group="readers",stream="events"}': 2,
        'stream_group_last_delivered_id{db="db2",group="readers",stream="events"}': 2,
        'stream_group_consumer_messages_pending{consumer="first",db="db2",group="readers",stream="events"}': 2,
    }
    expect(partial(scrape, "9"), expected)


def check_deadlines() -> None:
    with connect(3) as client:
        for hours in range(1, 6):
            client.set(f"expiring:{hours}", 1, ex=3600 * hours)
    # Both servers estimate it from samples.
    expect(lambda: {"hours": round(scrape().get('db_avg_ttl_seconds{db="db3"}', 0) / 3600)}, {"hours": 3})


def check_names() -> str:
    names = {name.partition("{")[0] for name in scrape() | scrape("9")}
    if own == "0":
        NAMES_OF_REDIS.write_text("\n".join(names))
        return f"{len(names)} metrics"
    of_redis = set(NAMES_OF_REDIS.read_text().split())
    absent = {name for name in of_redis if re.fullmatch("|".join(ABSENT.values()), name)}
    assert of_redis - names == absent, f"missing, or listed as absent in vain: {(of_redis - names) ^ absent}"
    return f"{len(of_redis & names)} of the {len(of_redis)} metrics of Redis"


def check_memory() -> None:
    def write(keys: range) -> None:
        for i in keys:
            redis.set(f"large-{i}", bytes(MEGABYTE // 16))

    before = scrape()
    write(range(64))
    expect(scrape, {'db_keys{db="db0"}': 64})
    after = scrape()
    for name in "memory_used_bytes", "memory_used_dataset_bytes":
        assert 0.9 < (after[name] - before[name]) / (4 * MEGABYTE) < 1.4, (name, before[name], after[name])
    assert after["memory_used_peak_bytes"] >= after["memory_used_bytes"]
    assert after["memory_used_overhead_bytes"] == after["memory_used_bytes"] - after["memory_used_dataset_bytes"]

    limit = 16 * MEGABYTE
    redis.execute_command("CONFIG SET", "maxmemory", limit, "maxmemory-policy", "allkeys-lru")
    write(range(64, 400))
    expect(scrape, {"memory_max_bytes": limit, "config_maxmemory": limit})
    redis.execute_command("CONFIG SET", "maxmemory", int(before["memory_max_bytes"]), "maxmemory-policy", "noeviction")
    kept = redis.dbsize()
    assert 0 < kept < 256, kept
    expect(total, {"evicted_keys_total": 400 - kept})


with connect(0) as redis:
    reset()
    check_commands()
    check_clients()
    check_process()
    check_keys()
    check_deadlines()
    report = check_names()
    reset()
    check_memory()
    print(report)
