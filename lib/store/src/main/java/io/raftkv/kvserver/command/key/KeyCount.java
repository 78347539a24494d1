package io.raftkv.kvserver.command.key;

import io.raftkv.kvserver.command.KeyWalk;
import io.raftkv.kvserver.engine.View;
import io.raftkv.resp.RespValue;

/** One DBSIZE over several shards. It counts each slot once. */
public final class KeyCount implements KeyWalk {
    private long keys;

    @Override
    public boolean wantsMore() {
        return true;
    }

    @Override
    public long walk(View view, long from, long to) {
        keys += view.count(from, to);
        return to;
    }

    @Override
    public RespValue answer(long next) {
        return RespValue.integer(keys);
    }
}
