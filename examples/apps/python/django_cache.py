"""Pages in Django's cache, and a counter of their views."""

import os
import time

from django.conf import settings
from django.core.cache import cache
from redis.exceptions import ConnectionError

settings.configure(
    CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": os.environ["REDIS"] + "/3"}}
)

pages = range(int(os.environ["JOBS"]))
broken = 0  # After a broken connection, the call is repeated. It may have been executed.
cache.set("views", 0, timeout=None)
for page in pages:
    while True:
        try:
            cache.set(f"page-{page}", page, timeout=3600)  # A slow run outlasts the default of 300 s.
            views = cache.incr("views")
            break
        except ConnectionError:
            broken += 1
            time.sleep(0.5)
    assert page < views <= page + 1 + broken, f"{views} views of {page + 1} pages"
    with open("django.done", "a") as done:
        print(page, file=done)
    time.sleep(0.02)
assert len(cache.get_many(f"page-{page}" for page in pages)) == len(pages)
