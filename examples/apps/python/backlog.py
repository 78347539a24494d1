"""A backlog that RQ clears. ../run-backlog starts this program, and tells it when to clear."""

import os
import sys
import time

from redis import Redis
from rq import Queue

BULK = 1000

cancels = sys.argv[1] == "rq-cancel"
jobs = int(os.environ["JOBS"])
queue = Queue("backlog", connection=Redis.from_url(os.environ["REDIS"]))

for first in range(0, jobs, BULK):
    mails = range(first, min(first + BULK, jobs))
    last = queue.enqueue_many([Queue.prepare_data("rq_mails.send", (mail,)) for mail in mails])[-1]
assert queue.count == jobs, queue.count
print("filled", flush=True)
input()

begun = time.monotonic()
removed = last.cancel() if cancels else queue.empty()
print(f"{time.monotonic() - begun:.3f}", flush=True)

if cancels:  # To find the last job, the server has searched the whole list.
    assert last.is_canceled and last.id not in queue.job_ids
    last.delete()
    removed = 1 + queue.empty()
assert removed == jobs, removed
assert queue.count == 0, queue.count
