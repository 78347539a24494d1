package io.raftkv.testing;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the client of each connection, and refuses the requests of clients that are cut off.
 *
 * <p>A client shows two kinds of names: its id in each write, and its session at the beginning of each connection. Names that appear on one
 * connection belong to one client. So a client stays cut off when it reconnects, closes its session or opens another one.
 *
 * <p>Threads: any.
 */
final class Partitions {
    /** For each name, all names of its client. The names of a client share one set. */
    private final Map<String, Set<String>> clients = new HashMap<>();
    /** One name of each open connection that has shown one. */
    private final Map<Runnable, String> connections = new HashMap<>();

    private final Set<String> cutOff = new HashSet<>();

    /**
     * Returns whether a request may pass.
     *
     * @param connection closes the connection of the request
     */
    synchronized boolean admits(Runnable connection, List<String> request) {
        if (request.size() > 2 && request.get(0).equals("REQ")) {
            identify(connection, "client " + request.get(1));
        } else if (request.size() > 2 && request.get(0).equals("SESSION.RESUME")) {
            identify(connection, request.get(2));
        } else if (request.size() > 1 && request.get(0).equals("SESSION.PING")) {
            identify(connection, request.get(1));
        }
        String name = connections.get(connection);
        return name == null || Collections.disjoint(cutOff, namesOf(name));
    }

    private void identify(Runnable connection, String name) {
        Set<String> names = namesOf(connections.computeIfAbsent(connection, first -> name));
        if (!names.contains(name)) {
            names.addAll(namesOf(name));
            names.forEach(each -> clients.put(each, names));
        }
    }

    private Set<String> namesOf(String name) {
        return clients.computeIfAbsent(name, first -> new HashSet<>(Set.of(first)));
    }

    private Set<String> namesOf(long session) {
        Set<String> names = clients.get(Long.toString(session));
        if (names == null) {
            throw new IllegalArgumentException("no client of this coordinator has had the session " + session
                    + "; connect the client with clientConfig(), and wait until it has a session");
        }
        return names;
    }

    /** Throws an exception if no client has had the session. */
    synchronized void check(long session) {
        namesOf(session);
    }

    synchronized void closed(Runnable connection) {
        connections.remove(connection);
    }

    /** Closes the connections of the client that has or had a session. */
    synchronized void disconnect(long session) {
        Set<String> names = namesOf(session);
        connections.forEach((connection, name) -> {
            if (names.contains(name)) {
                connection.run();
            }
        });
    }

    synchronized void cutOff(long session) {
        disconnect(session);
        cutOff.add(Long.toString(session));
    }

    synchronized void reconnect(long session) {
        cutOff.removeAll(namesOf(session));
    }

    synchronized boolean isCutOff(long session) {
        return !Collections.disjoint(cutOff, namesOf(session));
    }
}
