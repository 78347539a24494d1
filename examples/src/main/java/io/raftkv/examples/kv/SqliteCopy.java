package io.raftkv.examples.kv;

import io.raftkv.kvclient.KvClient;
import io.raftkv.kvclient.KvException;
import io.raftkv.kvclient.KvWatch;
import io.raftkv.kvclient.WatchOptions;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.ChangePage;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.BitSet;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an SQLite table equal to the hashes {@code user:*}, with one row for each field. The cursor is stored in the same SQL transaction as
 * the rows. So the program may be killed at any time.
 *
 * <pre>
 * raftkv ctl feed on --prefix user:
 * examples/run SqliteCopy 127.0.0.1:50000 users.db
 * </pre>
 */
public final class SqliteCopy implements AutoCloseable {

    private static final String KEYS = "user:*";

    private final KvClient client;
    private final Connection sql;

    SqliteCopy(KvClient client, String file) throws SQLException {
        this.client = client;
        this.sql = DriverManager.getConnection("jdbc:sqlite:" + file);
        update("CREATE TABLE IF NOT EXISTS users (key, field, value, slot, PRIMARY KEY (key, field))");
        update("CREATE TABLE IF NOT EXISTS feed (id PRIMARY KEY, cursor)");
        sql.setAutoCommit(false);
    }

    public static void main(String[] args) throws SQLException {
        if (args.length != 2) {
            System.err.println("usage: SqliteCopy COORDINATORS FILE");
            System.exit(2);
        }
        try (KvClient client = KvClient.connect(args[0]);
                SqliteCopy copy = new SqliteCopy(client, args[1])) {
            copy.run();
        }
    }

    /** Returns when the client is closed. */
    void run() throws SQLException {
        String stored = storedCursor();
        String cursor = stored == null ? copyAll() : stored;
        while (!follow(cursor)) {
            cursor = copyAll();
        }
    }

    /** Returns false if the feed no longer has all changes behind the cursor. */
    private boolean follow(String cursor) {
        WatchOptions options =
                WatchOptions.from(cursor).inDatabases(Change.CLUSTER).matching(KEYS);
        try (KvWatch watch = client.watch(options, this::apply)) {
            watch.ended().join();
            return true;
        } catch (KvException | CompletionException e) {
            Throwable cause = e instanceof CompletionException ? e.getCause() : e;
            if (cause instanceof KvException failure && failure.code().equals(ChangePage.COMPACTED)) {
                return false;
            }
            throw e;
        }
    }

    /** Takes the cursor first. So the feed has each change that the scan misses. */
    private String copyAll() throws SQLException {
        String cursor = client.changes(WatchOptions.fromNow()).cursor();
        update("DELETE FROM users");
        for (Iterator<String> keys = client.scan(KEYS); keys.hasNext(); ) {
            String key = keys.next();
            replace(key, fetch(key));
        }
        commit(cursor);
        return cursor;
    }

    private void apply(ChangePage page) throws SQLException {
        for (Change change : page.changes()) {
            String key = change.keyText();
            if (key == null) {
                flush(change.slots());
            } else if (!change.type().equals("hash")) {
                replace(key, Map.of());
            } else {
                replace(key, change.lacksValue() ? fetch(key) : change.value().asMap());
            }
        }
        commit(page.cursor());
    }

    private Map<String, RespValue> fetch(String key) {
        RespValue hash = client.command("HGETALL", key);
        if (hash instanceof RespValue.Error error && !error.code().equals("WRONGTYPE")) {
            throw new IllegalStateException("could not read " + key + ": " + error.message());
        }
        return hash.isError() ? Map.of() : hash.asMap();
    }

    private void replace(String key, Map<String, RespValue> fields) throws SQLException {
        int slot = KeySlot.of(key.getBytes(StandardCharsets.UTF_8));
        update("DELETE FROM users WHERE key = ?", key);
        for (Map.Entry<String, RespValue> field : fields.entrySet()) {
            update(
                    "INSERT INTO users VALUES (?, ?, ?, ?)",
                    key,
                    field.getKey(),
                    field.getValue().asText(),
                    slot);
        }
    }

    private void flush(BitSet slots) throws SQLException {
        for (int first = slots.nextSetBit(0), end; first >= 0; first = slots.nextSetBit(end)) {
            end = slots.nextClearBit(first);
            update("DELETE FROM users WHERE slot >= ? AND slot < ?", first, end);
        }
    }

    private void commit(String cursor) throws SQLException {
        update("REPLACE INTO feed VALUES (0, ?)", cursor);
        sql.commit();
    }

    private @Nullable String storedCursor() throws SQLException {
        try (PreparedStatement query = sql.prepareStatement("SELECT cursor FROM feed");
                ResultSet rows = query.executeQuery()) {
            return rows.next() ? rows.getString(1) : null;
        }
    }

    private void update(String statement, Object... values) throws SQLException {
        try (PreparedStatement prepared = sql.prepareStatement(statement)) {
            for (int i = 0; i < values.length; i++) {
                prepared.setObject(i + 1, values[i]);
            }
            prepared.executeUpdate();
        }
    }

    @Override
    public void close() throws SQLException {
        sql.close();
    }
}
