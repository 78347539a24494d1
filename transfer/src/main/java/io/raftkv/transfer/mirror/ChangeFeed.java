package io.raftkv.transfer.mirror;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.ChangePage;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeedStatus;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.OwnKeys;
import io.raftkv.transfer.ServerLink;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads the change feed for a mirror. A copy, or the fetch of a large value, may take longer than the servers keep their records. So {@link #readAhead} stores pages in a
 * temporary file, and {@link #next} returns those first.
 *
 * <p>Threads: one.
 */
final class ChangeFeed implements AutoCloseable {
    private static final int PAGE_CHANGES = 5_000;
    /** A page with so many changes shows that the reader is behind. */
    private static final int MANY_CHANGES = 50;

    private static final long AHEAD_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    /** So that writers that are quicker than this reader do not stop the copy. */
    private static final int MAX_PAGES_AHEAD = 100;

    private final Pairing pairing;
    private final Selection selection;
    private final PageQueue stored = new PageQueue();
    private @Nullable ServerLink link;
    /** Behind the stored pages. */
    private String cursor = ChangePage.NOW;

    /** The request for the page at {@link #cursor}, which a server answers while the page before is applied. */
    private @Nullable CompletableFuture<RespValue> requested;

    private long readNanos = System.nanoTime();

    /** The servers no longer have the changes behind the cursor. */
    static final class Gap extends IOException {
        private static final long serialVersionUID = 1L;

        Gap(String message) {
            super(message);
        }
    }

    ChangeFeed(Pairing pairing, Selection selection) {
        this.pairing = pairing;
        this.selection = selection;
    }

    /** Returns whether a page has a change that the target would not make by itself. */
    static boolean hasWrites(ChangePage page) {
        return page.changes().stream().anyMatch(change -> !change.event().matches("h?expired"));
    }

    /** Returns whether the reader has all changes that were acknowledged before it asked for this page. */
    static boolean isLast(ChangePage page) {
        return page.changes().isEmpty() && page.untilMs() > 0;
    }

    /** Returns the changes of two pages that follow one another. */
    static ChangePage join(ChangePage first, ChangePage second) {
        List<Change> both = new ArrayList<>(first.changes());
        both.addAll(second.changes());
        return new ChangePage(second.cursor(), both, second.untilMs());
    }

    /** Returns whether the reader is behind. */
    static boolean isFull(ChangePage page) {
        return page.changes().size() >= MANY_CHANGES;
    }

    /** Throws unless the feed has all keys of the mirror. Returns the cluster time. */
    long check() throws IOException {
        FeedStatus status = FeedStatus.of(call("RKV.FEED", "STATUS"));
        selection.requireIn(status.settings());
        return status.timeMs();
    }

    /**
     * Throws unless the history of the cluster contains all changes before a cursor. A copy of any other history would destroy data that only the
     * target has.
     */
    void requireHistory(String earlier) throws IOException {
        String verdict = Feature.FEED_HISTORY.isIn(pairing.cluster().level())
                ? call("RKV.FEED", "HISTORY", earlier).asText()
                : "UNKNOWN";
        if (!verdict.equals("CONTAINED") && (verdict.equals("LOST") || !hasRecordsAt(earlier))) {
            String marker = OwnKeys.ofMirror(pairing.clusterId());
            throw new IllegalStateException((verdict.equals("LOST")
                            ? "the cluster has gone back in time, and lacks changes that " + pairing.name() + " has"
                            : "the cluster cannot prove that it has all changes that " + pairing.name() + " has")
                    + ", so the mirror ends, and the target keeps its data. To use these data: raftkv mirror promote."
                    + " To overwrite them, send to the target: HDEL " + marker + " " + Marker.CURSOR);
        }
    }

    private boolean hasRecordsAt(String earlier) throws IOException {
        try {
            reply(link().send(ServerLink.bytes("RKV.CHANGES", earlier, "DB", databases(), "COUNT", "1")));
            return true;
        } catch (Gap e) {
            return false;
        }
    }

    private String databases() {
        return selection.databases().toString();
    }

    /** Returns an empty page that ends at the present. The reader stays where it is. */
    ChangePage present() throws IOException {
        return ChangePage.of(call("RKV.CHANGES", ChangePage.NOW, "DB", databases(), "COUNT", "1"));
    }

    /** Continues at a cursor. */
    void seek(String next) throws IOException {
        stored.clear();
        requested = null;
        cursor = next;
    }

    /** Continues at the present. Returns its cursor. */
    String seekNow() throws IOException {
        seek(present().cursor());
        return cursor;
    }

    /** @param waitMs how long to wait for a change; positive */
    ChangePage next(int waitMs) throws IOException {
        if (!stored.isEmpty()) {
            readAhead();
            ChangePage joined = ChangePage.of(stored.remove());
            while (!stored.isEmpty() && !isFull(joined)) { // Each small page would take a turn of its own.
                joined = join(joined, ChangePage.of(stored.remove()));
            }
            return joined;
        }
        ChangePage page = requested == null ? null : ChangePage.of(reply(requested));
        // An empty page must be from this call, see isLast().
        if (page == null || page.changes().isEmpty()) {
            page = ChangePage.of(reply(request("BLOCK", Integer.toString(waitMs))));
        }
        advance(page);
        return page;
    }

    private void advance(ChangePage page) throws IOException {
        cursor = page.cursor();
        readNanos = System.nanoTime();
        requested = isFull(page) ? request() : null;
    }

    /** Stores the pages that the servers have, unless it has just done so. */
    void readAhead() throws IOException {
        if (System.nanoTime() - readNanos < AHEAD_NANOS) {
            return;
        }
        for (int pages = 0; pages < MAX_PAGES_AHEAD && !stored.isFull(); pages++) {
            RespValue reply;
            try {
                reply = reply(requested == null ? request() : requested);
            } catch (Gap | InterruptedIOException e) {
                throw e;
            } catch (IOException e) {
                break; // No reason to end a copy. The next request goes to another server, and next() reports a lasting
                // failure.
            }
            ChangePage page = ChangePage.of(reply);
            if (!page.changes().isEmpty()) {
                stored.add(reply);
            }
            advance(page);
            if (requested == null) {
                break;
            }
        }
        readNanos = System.nanoTime();
    }

    private CompletableFuture<RespValue> request(String... options) throws IOException {
        List<String> command = new ArrayList<>(
                List.of("RKV.CHANGES", cursor, "DB", databases(), "COUNT", Integer.toString(PAGE_CHANGES), "DUMP"));
        Collections.addAll(command, options);
        return link().send(ServerLink.bytes(command.toArray(String[]::new)));
    }

    private RespValue reply(CompletableFuture<RespValue> request) throws IOException {
        requested = null;
        try {
            return await(request);
        } catch (ServerLink.ErrorReply e) {
            boolean isDamaged =
                    e.code().equals("ERR") && String.valueOf(e.getMessage()).contains("cursor");
            if (isDamaged || e.code().equals(ChangePage.COMPACTED)) {
                throw new Gap("the change feed no longer has all changes that the target lacks");
            }
            throw e;
        }
    }

    /** Lets the servers report the lag of the mirror. */
    void setBookmark(long untilMs) throws IOException {
        call("RKV.BOOKMARK", "SET", "0", pairing.bookmark(), "0", Long.toString(untilMs));
    }

    private RespValue call(String... command) throws IOException {
        return await(link().send(ServerLink.bytes(command)));
    }

    private ServerLink link() throws IOException {
        if (link == null) {
            link = connect();
        }
        return link;
    }

    private RespValue await(CompletableFuture<RespValue> sent) throws IOException {
        try {
            return link().resultOf(sent);
        } catch (IOException e) {
            disconnect();
            throw e;
        }
    }

    /** Chooses at random, so that a server without its peers does not stop the mirror. */
    private ServerLink connect() throws IOException {
        List<HostPort> servers = new ArrayList<>(pairing.cluster().members());
        Collections.shuffle(servers);
        IOException last = new IOException("the cluster has no servers");
        for (HostPort server : servers) {
            try {
                return pairing.cluster().connect(server);
            } catch (IOException e) {
                last = e;
            }
        }
        throw last;
    }

    private void disconnect() {
        requested = null;
        if (link != null) {
            link.close();
            link = null;
        }
    }

    @Override
    public void close() throws IOException {
        disconnect();
        stored.clear();
    }
}
