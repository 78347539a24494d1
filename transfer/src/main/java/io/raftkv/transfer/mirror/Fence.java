package io.raftkv.transfer.mirror;

import io.raftkv.transfer.OwnKeys;
import io.raftkv.transfer.ServerLink;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Closes earlier connections at the target, which it finds by their names. A delayed command of a broken connection, or the next command of a
 * frozen mirror, would overwrite newer values.
 *
 * <p>Threads: immutable.
 */
final class Fence {
    private static final Pattern CLIENT = Pattern.compile("id=(\\d+) .*? name=(\\S+)");

    /** The same for all mirrors with one marker. */
    private final String prefix;

    private final String ownName;

    /** @param isCluster whether the target is one. A RaftKV lists the clients of both ports together */
    Fence(Site site, boolean isCluster) {
        prefix = OwnKeys.ofMirror(site.clusterId()) + "/" + (isCluster ? "cluster" : site.home()) + "/";
        ownName = prefix + UUID.randomUUID();
    }

    /** Names a new connection. A target that refuses CLIENT also fails in {@link #closeOthers}. */
    void name(ServerLink link) throws IOException {
        try {
            Target.call(link, "CLIENT", "SETNAME", ownName);
        } catch (Target.Refusal e) {
            // The mirror works without a fence.
        }
    }

    /** Returns when this server has no earlier connection. Another mirror may open one between two requests. */
    void closeOthers(ServerLink link) throws IOException {
        for (List<String> ids = others(link); !ids.isEmpty(); ids = others(link)) {
            for (String id : ids) {
                Target.call(link, "CLIENT", "KILL", "ID", id);
            }
        }
    }

    private List<String> others(ServerLink link) throws IOException {
        return Target.call(link, "CLIENT", "LIST")
                .asText()
                .lines()
                .map(CLIENT::matcher)
                .filter(Matcher::lookingAt)
                .filter(client ->
                        client.group(2).startsWith(prefix) && !client.group(2).equals(ownName))
                .map(client -> client.group(1))
                .toList();
    }
}
