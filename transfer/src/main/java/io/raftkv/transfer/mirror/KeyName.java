package io.raftkv.transfer.mirror;

import io.raftkv.resp.RespValue;
import io.raftkv.transfer.ServerLink;
import java.util.Base64;

/**
 * A key of the target.
 *
 * <p>Threads: immutable.
 */
record KeyName(int database, RespValue.Bulk key) {
    KeyName(int database, byte[] key) {
        this(database, new RespValue.Bulk(key));
    }

    /** Reads the form of {@link #encoded}. */
    static KeyName decode(String word) {
        String[] parts = word.split(":", 2);
        return new KeyName(Integer.parseInt(parts[0]), Base64.getDecoder().decode(parts[1]));
    }

    byte[] bytes() {
        return key.bytes();
    }

    /** Returns a word without spaces. */
    String encoded() {
        return database + ":" + Base64.getEncoder().encodeToString(bytes());
    }

    @Override
    public String toString() {
        return "the key " + ServerLink.shown(bytes()) + " of database " + database;
    }
}
