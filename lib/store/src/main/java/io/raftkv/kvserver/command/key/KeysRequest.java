package io.raftkv.kvserver.command.key;

import io.raftkv.kvserver.command.KeyWalk;
import io.raftkv.kvserver.command.ScanRequest;
import io.raftkv.kvserver.engine.View;
import io.raftkv.resp.Glob;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;

/** One KEYS. It consists of many small scans, so that other clients are served in between. */
public final class KeysRequest implements KeyWalk {
    /** Memory of a key in the reply, besides its bytes. */
    private static final int KEY_BYTES = 32;

    private final byte[] pattern;
    private final long maxBytes;
    private final List<RespValue> found = new ArrayList<>();
    private long bytes;
    /** Whether the pattern takes too many steps for a single key. */
    private boolean isStuck;

    /** @param maxBytes the most memory that the reply may take */
    public KeysRequest(byte[] pattern, long maxBytes) {
        this.pattern = pattern;
        this.maxBytes = maxBytes;
    }

    @Override
    public boolean wantsMore() {
        return bytes <= maxBytes && !isStuck;
    }

    @Override
    public long walk(View view, long from, long to) {
        ScanRequest page = ScanRequest.page(pattern);
        long next = page.walk(view, from, to);
        isStuck = page.isStuck();
        found.addAll(page.found());
        bytes += page.foundBytes() + (long) KEY_BYTES * page.found().size();
        return next;
    }

    @Override
    public RespValue answer(long next) {
        if (isStuck) {
            return Glob.SPENT;
        }
        return bytes <= maxBytes ? RespValue.array(found) : tooLarge(maxBytes);
    }

    /** Returns the reply if the keys take more memory than allowed. */
    public static RespValue tooLarge(long maxBytes) {
        return RespValue.error("ERR the reply would take more than " + maxBytes
                + " bytes; use SCAN, or a pattern that fewer keys match");
    }
}
