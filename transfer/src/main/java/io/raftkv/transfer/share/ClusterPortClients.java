package io.raftkv.transfer.share;

import io.raftkv.overview.ReplicaReader;
import io.raftkv.resp.RespValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tells the clients of a server's cluster port from those of database 0, which MONITOR shows alike. A client that has disconnected counts as one
 * of database 0.
 *
 * <p>Threads: one.
 */
final class ClusterPortClients {
    private static final Pattern CLIENT = Pattern.compile("(?m)^id=\\d+ addr=(\\S+) laddr=\\S+:(\\d+) ");

    private final ReplicaReader servers;
    private final String server;
    /** The port of the server that each client uses, by the address of the client. */
    private Map<String, String> ports = Map.of();

    private String clusterPort = "";

    ClusterPortClients(ReplicaReader servers, String server) {
        this.servers = servers;
        this.server = server;
    }

    /** Asks the server if a line has an unknown client. */
    void update(List<MonitorLine> lines) {
        if (lines.stream()
                .allMatch(line -> line.database() != 0 || line.isOfScript() || ports.containsKey(line.client()))) {
            return;
        }
        if (clusterPort.isEmpty()) {
            // Behind NAT, the port differs from that in the address of the server.
            clusterPort = String.join("", ask("INFO").values());
        }
        ports = ask("LIST");
    }

    private Map<String, String> ask(String subcommand) {
        RespValue reply = servers.ask(server, "CLIENT", subcommand).join();
        if (reply.isError()) {
            throw new IllegalStateException(server + ": " + reply.errorMessage());
        }
        Map<String, String> found = new HashMap<>();
        for (Matcher client = CLIENT.matcher(reply.asText()); client.find(); ) {
            found.put(client.group(1), client.group(2));
        }
        return found;
    }

    boolean contain(String client) {
        return clusterPort.equals(ports.get(client));
    }
}
