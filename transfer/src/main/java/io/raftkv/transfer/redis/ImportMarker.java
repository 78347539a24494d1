package io.raftkv.transfer.redis;

import io.raftkv.resp.RespValue;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.OwnKeys;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.Transfer;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.Uploader;
import java.io.IOException;
import java.util.stream.Stream;

/**
 * The key by which the cluster says which import it is receiving, and how far that is.
 *
 * <p>Threads: one.
 *
 * @param id names the import
 */
record ImportMarker(Keyspace target, Uploader uploader, String id) {
    enum Phase {
        /** The cluster has nothing of this import. */
        NEW,
        /** It has a part of the snapshot. */
        LOADING,
        /** It has the snapshot, and some of the writes since. */
        REPLAYING,
        /** It has everything, with the real deadlines. Only the keys of the import itself are left. */
        ENDED
    }

    int database() {
        return target.databaseFor(0);
    }

    Phase phase() throws IOException {
        RespValue stored = uploader.ask(database(), ServerLink.bytes("GET", OwnKeys.NAME));
        if (stored instanceof RespValue.Error error && !error.code().equals("WRONGTYPE")) {
            throw new IOException("the cluster has refused GET: " + error.message());
        }
        if (stored.equals(RespValue.bulk(id + " " + Phase.REPLAYING))) {
            throw new IOException(
                    "raftkv 0.3 has begun this import, and shifts deadlines in another way; complete it with that release, or"
                            + " delete the folder of the import and begin again with --replace");
        }
        return Stream.of(Phase.values())
                .filter(phase -> stored.equals(RespValue.bulk(text(phase))))
                .findFirst()
                .orElse(Phase.NEW);
    }

    /** The number names the shift of the deadlines that the cluster has meanwhile. */
    private String text(Phase phase) {
        return id + " " + phase + (phase == Phase.REPLAYING ? " 2" : "");
    }

    /** Returns the command that stores a phase. */
    String[] command(Phase phase) {
        return new String[] {"SET", OwnKeys.NAME, text(phase)};
    }

    void set(Phase phase) throws IOException {
        uploader.call(database(), command(phase));
    }

    /** Throws if the import would delete keys without the consent of the user. */
    static void requireEmpty(Keyspace target, boolean replaces) throws IOException {
        if (!replaces && target.hasKeys()) {
            throw new IllegalArgumentException("the cluster has data in " + target.name()
                    + ". This import needs none there; --replace deletes them first");
        }
    }

    /**
     * Deletes all keys, and stores a snapshot that was checked, with shifted deadlines.
     *
     * @throws IOException unless each key has arrived
     */
    void load(Transfer snapshot, boolean replaces, boolean compares, TransferListener listener) throws IOException {
        requireEmpty(target, replaces || phase() == Phase.LOADING);

        snapshot.writeScripts();
        target.clear(uploader);
        set(Phase.LOADING);
        snapshot.write(true, ShiftedDeadlines::shifted);
        if (compares ? !snapshot.prove(ShiftedDeadlines.REAL) : !snapshot.hasSucceeded()) {
            throw new IOException("the snapshot has not arrived whole: " + snapshot.summary());
        }
        listener.message("snapshot: " + snapshot.summary());
    }

    /** Deletes the keys of the import itself. */
    void delete() throws IOException {
        Replay.deleteMarkers(target, uploader);
        uploader.call(database(), "DEL", OwnKeys.NAME);
    }
}
