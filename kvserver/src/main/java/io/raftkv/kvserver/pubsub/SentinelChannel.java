package io.raftkv.kvserver.pubsub;

import io.raftkv.raft.Bytes;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The channels on which a server announces the loss of the master, and changes of the replicas. */
public enum SentinelChannel {
    SEEMS_DOWN("+sdown"),
    IS_BACK("-sdown"),
    NEW_REPLICA("+slave"),
    IS_DOWN("+odown"),
    SWITCH_MASTER("+switch-master");

    private static final Set<Bytes> NAMES =
            Stream.of(values()).map(SentinelChannel::bytes).collect(Collectors.toUnmodifiableSet());

    private final String text;

    SentinelChannel(String text) {
        this.text = text;
    }

    /** Returns the name of the channel. */
    public Bytes bytes() {
        return Bytes.utf8(text);
    }

    static boolean has(byte[] name) {
        return name.length > 0 && (name[0] == '+' || name[0] == '-') && NAMES.contains(Bytes.wrap(name));
    }
}
