package io.raftkv.overview;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reaches the databases of the plain port through the cluster port of any server. Threads: any. */
public final class PlainKeys {
    private static final Pattern DATABASE = Pattern.compile("(?m)^db(\\d+):");

    private PlainKeys() {}

    /** Returns a command that executes another one on a database. */
    public static String[] on(int database, List<String> command) {
        return Stream.concat(Stream.of("RKV.PLAIN", Integer.toString(database)), command.stream())
                .toArray(String[]::new);
    }

    /** Returns the whole databases that have keys; none if the server has a release that cannot show them. */
    public static CompletableFuture<List<Integer>> databases(ReplicaReader servers, String server, ClusterView view) {
        return servers.ask(server, on(0, List.of("INFO", "keyspace")))
                .thenApply(reply -> reply.isError() && reply.errorMessage().startsWith("ERR unknown command")
                        ? List.of()
                        : DATABASE.matcher(reply.asText())
                                .results()
                                .map(found -> Integer.valueOf(found.group(1)))
                                .filter(database -> database != view.sharedDatabase())
                                .toList());
    }
}
