package io.raftkv.access;

import io.raftkv.config.DefaultPassword;
import io.raftkv.config.TlsSettings;
import io.raftkv.net.tls.ClientTls;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.net.tls.ServerTls;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * How a coordinator node or a KV server recognises other members and clients, as its settings say.
 *
 * <p>Threads: any.
 *
 * @param peerKey null if every program counts as a member
 * @param tls of all ports for clients and members; null if they accept only plain text
 * @param users whom this process accepts
 * @param isProtected see {@link AccessControl#isProtected}
 */
public record ProcessSecurity(
        @Nullable PeerKey peerKey, @Nullable ServerTls tls, Users users, boolean isProtected) {
    /**
     * Reads the files that the settings name.
     *
     * @throws IOException if a file cannot be used; the message names it and the reason
     */
    public static ProcessSecurity open(TlsSettings tls, DefaultPassword password, boolean isInsecure)
            throws IOException {
        PeerKey peerKey = tls.openPeerKey();
        ServerTls ofPorts = tls.openPorts(peerKey);
        String initial = password.find(peerKey != null).reveal();
        Users users = peerKey == null ? new Users() : Users.unknown(initial);
        return new ProcessSecurity(peerKey, ofPorts, users, !isInsecure);
    }

    /** Returns whether members have a peer key, see {@link AccessControl#hasPeerKey}. */
    public boolean hasPeerKey() {
        return peerKey != null;
    }

    /** Returns how this process connects to other members; null for plain text. */
    public @Nullable ClientTls toMembers() {
        return peerKey == null ? null : peerKey.client();
    }

    /** Returns what decides about the commands of clients. */
    public AccessControl control(UserStore store) {
        return new AccessControl(users, store, new AccessLog(), hasPeerKey(), isProtected);
    }
}
