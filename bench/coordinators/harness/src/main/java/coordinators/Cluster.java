package coordinators;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A running system under test. An implementation has a public constructor that takes the list of the nodes' addresses.
 *
 * <p>Threads: any. Callbacks run on the threads of the system's client library, and do not block.
 */
public interface Cluster {
    int NODES = 3;

    /** Keys are numbered from 0 to {@code KEYS - 1}. A key is a slot in RaftKV, and a znode in ZooKeeper. */
    int KEYS = 50;

    /** Returns whether a node leads. May throw while the node starts. */
    boolean isLeader(int node) throws Exception;

    /** Creates the keys, if the system cannot write a key that does not exist. */
    default void createKeys() throws Exception {}

    /** Blocks until a new client has a connection of its own to this node. The client can fail over to the others. */
    Client connect(int node) throws Exception;

    /** One client with its own connection and session. A future fails unless the reply reports success. */
    interface Client extends AutoCloseable {
        CompletableFuture<?> write(int key, String value) throws Exception;

        /** Reads linearizably. */
        CompletableFuture<String> read(int key) throws Exception;

        /** Enters an election. Does not wait for the result. */
        Candidacy elect(String name) throws Exception;

        /** Blocks until the server watches the key. The listener gets the new value if notifications carry one. */
        void watch(int key, Consumer<Optional<String>> listener) throws Exception;
    }

    /**
     * The part of one client in one election.
     *
     * @param elected completes in the callback that reports the victory
     * @param resignation gives up the leadership when it is closed
     */
    record Candidacy(CompletableFuture<?> elected, AutoCloseable resignation) {}
}
