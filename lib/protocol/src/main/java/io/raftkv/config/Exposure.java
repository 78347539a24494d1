package io.raftkv.config;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;

/**
 * Checks that only this machine can reach a port of a process without a peer key. Such a process cannot distinguish the members of
 * the cluster from other programs, so every host that reaches the port can read and change all data.
 *
 * <p>Threads: any; no state. The checks resolve host names, which may block.
 */
final class Exposure {
    /** Describes the setting that turns the check off. */
    static final String INSECURE =
            "Lets other hosts connect without a `peerKey`, or without a password for the default user: every host"
                    + " that reaches `ip` can then read and change all data. Use it only in a trusted network.";

    private Exposure() {}

    /**
     * Checks an address at which a process listens or which it announces.
     *
     * @throws ConfigException if one of the IP addresses of its host is not a loopback address
     */
    static void check(String setting, HostPort address) {
        if (!isLocal(setting, address)) {
            throw new ConfigException(
                    setting,
                    "other hosts can reach " + address
                            + ", and there is no peer key, so every host that reaches the port"
                            + " can read and change all data. Make a key with 'raftkv certs', and name it by --peer-key (in a"
                            + " file: peerKey); or use 127.0.0.1; or, in a trusted network, allow it by --insecure");
        }
    }

    /**
     * Returns whether only this machine can reach an address.
     *
     * @throws ConfigException if the host is unknown
     */
    private static boolean isLocal(String setting, HostPort address) {
        InetAddress[] resolved;
        try {
            resolved = InetAddress.getAllByName(address.host());
        } catch (UnknownHostException e) {
            throw new ConfigException(
                    setting,
                    "the host of " + address + " is unknown; allowed: 127.0.0.1 or another"
                            + " address of this machine");
        }
        return Arrays.stream(resolved).allMatch(InetAddress::isLoopbackAddress);
    }

    /**
     * Checks an address that is announced to other hosts.
     *
     * @throws ConfigException if the host is a wildcard, to which no other host can connect
     */
    static void checkAnnounced(String setting, HostPort address, String remedy) {
        if (address.isWildcard()) {
            throw new ConfigException(
                    setting,
                    "other hosts cannot connect to " + address + ", which stands for all addresses of this machine; "
                            + remedy);
        }
    }
}
