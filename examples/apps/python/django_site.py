"""Django's cache and sessions, with default settings. Usage: django_site.py BACKEND try|fill|read"""

import hashlib
import os
import sys

from django.conf import settings
from django.contrib.sessions.backends.cache import SessionStore
from django.core.cache import cache

BACKEND, STEP = sys.argv[1:]
PAGE_BYTES = 36_000

settings.configure(SECRET_KEY="example", CACHES={"default": {"BACKEND": BACKEND, "LOCATION": os.environ["REDIS"] + "/0"}})


def try_cache() -> None:
    prices = {f"price-{item}": item for item in range(100)}
    cache.set_many(prices)
    assert cache.get_many([*prices, "absent"]) == prices
    assert cache.incr("price-7", 3) == 10
    assert cache.add("stock", 1) and not cache.add("stock", 2)
    assert cache.touch("stock", 60)
    cache.delete_many(list(prices)[:50])
    assert list(cache.get_many(prices)) == list(prices)[50:]
    if hasattr(cache, "delete_pattern"):  # Only django-redis has it.
        assert cache.delete_pattern("price-*") == 50
        assert cache.keys("price-*") == [] and cache.get("stock") == 1
    cache.clear()
    assert cache.get_many([*prices, "stock"]) == {}


def try_sessions() -> None:
    for user in range(20):
        session = SessionStore()
        session["cart"] = [user]
        session.save()
        anonymous = session.session_key
        session.cycle_key()
        assert not session.exists(anonymous)
        logged_in = session.session_key
        assert SessionStore(logged_in)["cart"] == [user]
        session.flush()
        assert not session.exists(logged_in)


def pages() -> dict[str, bytes]:
    keys = (f"{BACKEND}-page-{page}" for page in range(int(os.environ["PAGES"])))
    return {key: hashlib.shake_128(key.encode()).digest(PAGE_BYTES) for key in keys}


if STEP == "try":
    try_cache()
    try_sessions()
elif STEP == "fill":
    cache.set_many(pages(), timeout=3600)  # A slow run outlasts the default of 300 s.
else:
    assert cache.get_many(pages()) == pages()
