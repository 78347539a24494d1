"""Writes with redis-py and its default settings: through Sentinel, or to the one address of a load balancer.

The arguments are a name for the output, and the addresses. ../run-sentinel reads the output.
A name that ends with "-impatient" sets a time-out."""

import sys
import time

from redis import Redis, RedisError, Sentinel

name = sys.argv[1]
addresses = [(host, int(port)) for host, port in (address.split(":") for address in sys.argv[2:])]
if len(addresses) == 1:
    redis = Redis(*addresses[0], client_name=name)
elif name.endswith("-impatient"):
    redis = Sentinel(addresses, socket_timeout=1).master_for("mymaster")
else:
    redis = Sentinel(addresses).master_for("mymaster")

while True:
    began = time.time_ns() // 1_000_000
    try:
        count = redis.incr(name)
        print("wrote", name, began, time.time_ns() // 1_000_000, count, flush=True)
    except RedisError as error:
        print("failed", name, repr(error), flush=True)
    time.sleep(0.1)
