package io.raftkv.system.partition;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Hosts with addresses of their own: one network namespace each, all on one bridge. A packet that is cut is dropped, so that
 * the sender gets no reply at all, as from a host that lost its network.
 *
 * <p>{@link #inNamespace} starts the program that makes the hosts. When that program ends, the kernel removes the hosts and
 * ends all processes on them.
 */
public final class VirtualHosts {
    /** The packets that a host no longer sends or receives. */
    enum Cut {
        /** Sends packets, receives none. */
        DEAF,
        /** Receives packets, sends none. */
        MUTE,
        /** Neither sends nor receives packets. */
        OFF
    }

    private static final String NETWORK = "10.77.0.";
    /** The program that makes the hosts has this address. */
    private static final String OWN_ADDRESS = NETWORK + "254";

    VirtualHosts(int count) {
        run("ip", "link", "add", "bridge", "type", "bridge");
        run("ip", "addr", "add", OWN_ADDRESS + "/24", "dev", "bridge");
        run("ip", "link", "set", "bridge", "up");
        for (int host = 0; host < count; host++) {
            add(host);
        }
    }

    private static void add(int host) {
        String name = name(host);
        run("ip", "netns", "add", name);
        run("ip", "link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", name);
        run("ip", "link", "set", name, "master", "bridge", "up");
        run(on(host, "ip", "link", "set", "lo", "up"));
        run(on(host, "ip", "addr", "add", address(host) + "/24", "dev", "eth0"));
        run(on(host, "ip", "link", "set", "eth0", "up"));
        run(on(host, "ip", "route", "add", "default", "via", OWN_ADDRESS));
        run(on(host, "nft", "add", "table", "inet", "cuts"));
        run(on(host, "nft", "add", "chain", "inet", "cuts", "in", "{ type filter hook input priority 0; }"));
        run(on(host, "nft", "add", "chain", "inet", "cuts", "out", "{ type filter hook output priority 0; }"));
    }

    /** Returns the command line that runs {@code command} where it may create hosts. */
    public static List<String> inNamespace(List<String> command) {
        List<String> line = new ArrayList<>(List.of(
                "unshare",
                "--net",
                "--mount",
                "--pid",
                "--fork",
                "--kill-child",
                "--mount-proc",
                "sh",
                "-c",
                "mkdir -p /run/netns && mount -t tmpfs none /run/netns && ip link set lo up && exec \"$@\"",
                "sh"));
        line.addAll(command);
        return line;
    }

    /** Returns the command line that runs {@code command} on the host. */
    static String[] on(int host, String... command) {
        List<String> line = new ArrayList<>(List.of("ip", "netns", "exec", name(host)));
        line.addAll(List.of(command));
        return line.toArray(String[]::new);
    }

    static String address(int host) {
        return NETWORK + (host + 1);
    }

    private static String name(int host) {
        return "host" + host;
    }

    /** Cuts the host off from these others. */
    static void cut(int host, Cut cut, Collection<Integer> others) {
        String addresses = set(others);
        cut(host, cut, List.of("ip", "saddr", addresses), List.of("ip", "daddr", addresses));
    }

    /** Cuts the host off from all others, clients included, except from these. */
    static void cutExcept(int host, Collection<Integer> kept) {
        cut(host, Cut.OFF, List.of("ip", "saddr", "!=", set(kept)), List.of("ip", "daddr", "!=", set(kept)));
    }

    private static String set(Collection<Integer> hosts) {
        return hosts.stream().map(VirtualHosts::address).collect(Collectors.joining(", ", "{ ", " }"));
    }

    /** Cuts the host off from all others, clients included. */
    static void cutFromAll(int host, Cut cut) {
        cut(host, cut, List.of("iifname", "eth0"), List.of("oifname", "eth0"));
    }

    private static void cut(int host, Cut cut, List<String> received, List<String> sent) {
        if (cut != Cut.MUTE) {
            drop(host, "in", received);
        }
        if (cut != Cut.DEAF) {
            drop(host, "out", sent);
        }
    }

    private static void drop(int host, String chain, List<String> match) {
        List<String> rule = new ArrayList<>(List.of("nft", "add", "rule", "inet", "cuts", chain));
        rule.addAll(match);
        rule.add("drop");
        run(on(host, rule.toArray(String[]::new)));
    }

    /** Ends all cuts of the host. */
    static void heal(int host) {
        run(on(host, "nft", "flush", "table", "inet", "cuts"));
    }

    static void run(String... command) {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            String output = new String(process.getInputStream().readAllBytes());
            if (!process.waitFor(10, TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw new IllegalStateException(String.join(" ", command) + " failed: " + output);
            }
        } catch (IOException e) {
            throw new IllegalStateException(String.join(" ", command) + " failed", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
