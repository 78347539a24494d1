"""Usage: feed_delay.py feed|events WRITER_PORT READER_PORT.

Writes one key after the other, and prints how long it takes until a waiting reader has each: the median and p99, in ms.
The time includes the write itself.
"""

import sys
import time

from redis import Connection

WARM_UP, WRITES = 1_000, 2_000
PAUSE_SECONDS = 0.002  # The reader waits at the server before the write begins.

uses_feed = sys.argv[1] == "feed"
writer, reader = (Connection(port=int(port)) for port in sys.argv[2:4])
reader.send_command(*(("RKV.CHANGES", "$") if uses_feed else ("PSUBSCRIBE", "__keyspace@0__:delay:*")))
cursor = reader.read_response()[0]

delays: list[float] = []
for number in range(WARM_UP + WRITES):
    if uses_feed:
        reader.send_command("RKV.CHANGES", cursor, "MATCH", "delay:*", "BLOCK", 0)
    time.sleep(PAUSE_SECONDS)
    start = time.perf_counter()
    writer.send_command("SET", f"delay:{number}", "x")
    cursor = reader.read_response()[0]
    delays.append(1_000 * (time.perf_counter() - start))
    writer.read_response()

measured = sorted(delays[WARM_UP:])
print(f"{measured[WRITES // 2]:.1f} / {measured[WRITES * 99 // 100]:.1f}")
