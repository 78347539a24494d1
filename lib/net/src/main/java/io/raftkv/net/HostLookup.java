package io.raftkv.net;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.Security;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Resolves host names. The operating system can need seconds for a name, so names are resolved on separate threads and
 * not on event loops. Four threads are enough, because each connection attempt waits for one name.
 *
 * <p>Threads: any.
 */
@FunctionalInterface
public interface HostLookup {
    /** Uses the resolver of the operating system. */
    HostLookup SYSTEM = InetAddress::getByName;

    /**
     * Lets the whole process remember the result of a lookup for one second. By default, Java would use the old address of a host for 30 s,
     * and take a new name for unknown for 10 s. Must be called before the first lookup.
     */
    static void shortenCache() {
        Security.setProperty("networkaddress.cache.ttl", "1");
        Security.setProperty("networkaddress.cache.negative.ttl", "1");
    }

    /** Returns the address; may block. */
    InetAddress find(String host) throws UnknownHostException;

    /**
     * Resolves a host on a lookup thread; an IP address is returned immediately. Fails with
     * {@link UnknownHostException}.
     */
    default CompletableFuture<InetAddress> findLater(String host) {
        InetAddress ip = NetUtil.createInetAddressFromIpAddressString(host);
        if (ip != null) {
            return CompletableFuture.completedFuture(ip);
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return find(host);
                    } catch (UnknownHostException e) {
                        UnknownHostException unknown = new UnknownHostException("unknown host " + host);
                        unknown.initCause(e);
                        throw new CompletionException(unknown);
                    }
                },
                LookupThreads.POOL);
    }
}
