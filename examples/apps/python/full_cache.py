"""Django's cache writes ten times its limit. Jobs of RQ wait in another database, and are executed at the end."""

import os

from django.conf import settings
from django.core.cache import cache
from redis import Redis
from rq import Queue, SimpleWorker

PAGE_BYTES = 10_000
PAGES = 10 * (int(os.environ["MEGABYTES"]) << 20) // PAGE_BYTES
PAGES_PER_JOB = 50

settings.configure(
    CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": os.environ["REDIS"] + "/3"}}
)
redis = Redis.from_url(os.environ["REDIS"] + "/2")
queue = Queue(connection=redis)

jobs = []
cache.set("home", "often read")
for page in range(PAGES):
    cache.set(f"page-{page}", os.urandom(PAGE_BYTES), timeout=3600)  # A slow run outlasts the default of 300 s.
    if page % PAGES_PER_JOB == 0:
        jobs.append(queue.enqueue("operator.neg", page))
        cache.get_or_set("home", "often read")
    if page == PAGES // 2:
        print("half of the pages are written", flush=True)

SimpleWorker([queue], connection=redis).work(burst=True, logging_level="WARNING")
assert [job.result for job in jobs] == [-page for page in range(0, PAGES, PAGES_PER_JOB)]
kept = len(cache.keys("page-*"))
assert PAGES // 20 < kept < PAGES // 9, f"{kept} of {PAGES} pages are kept"
print(f"{PAGES} pages written, {kept} kept; all {len(jobs)} jobs executed")
