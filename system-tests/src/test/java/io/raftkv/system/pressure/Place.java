package io.raftkv.system.pressure;

import java.io.IOException;

/**
 * A server, one of its ports, and keys there that one command may name together.
 *
 * @param server the cluster port of the server that is asked first
 * @param database of the plain port, or {@link #CLUSTER}
 * @param tag the hash tag of all keys
 */
record Place(int server, int database, String tag) {
    /** Stands for the keys of the cluster port. */
    static final int CLUSTER = -1;
    /** The database of the users. It is emptied after each seed. */
    static final int SCRATCH = 0;
    /** The database that always has {@code noeviction}. */
    static final int PROTECTED = 1;
    /** The database that has the plain port's part of the fill. */
    static final int FILLED = 2;

    String key(Object name) {
        return "{" + tag + "}" + name;
    }

    /** Connects to the selected database of the plain port, or to the leader of the tag's shard. */
    Connection connect(Connection.Opener opener) throws IOException {
        Connection connection = opener.open(database == CLUSTER ? server : Cluster.plainPort(server));
        try {
            if (database != CLUSTER) {
                connection.require("SELECT", database);
                return connection;
            }
            var reply = connection.call("EXISTS", key(""));
            if (!reply.isError() || !reply.errorMessage().startsWith("MOVED ")) {
                return connection;
            }
            connection.close();
            String moved = reply.errorMessage();
            return opener.open(Integer.parseInt(moved.substring(moved.lastIndexOf(':') + 1)));
        } catch (IOException | RuntimeException | AssertionError e) {
            connection.close();
            throw e;
        }
    }

    Connection connect() throws IOException {
        return connect(Connection::new);
    }
}
