package io.raftkv.access;

import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.function.Consumer;

/**
 * Changes the users of the cluster.
 *
 * <p>Threads: any. The consumer is called once, on any thread.
 */
public interface UserStore {
    /** Refuses all changes. */
    UserStore NONE = new UserStore() {
        private final RespValue refusal = RespValue.error("ERR this process cannot change users");

        @Override
        public void set(String name, List<String> rules, Consumer<RespValue> done) {
            done.accept(refusal);
        }

        @Override
        public void delete(List<String> names, Consumer<RespValue> done) {
            done.accept(refusal);
        }
    };

    /**
     * Executes ACL SETUSER. The result is OK as soon as this process uses the changed user, or an error.
     *
     * @param rules as {@link User#rules} returns them, so without passwords
     */
    void set(String name, List<String> rules, Consumer<RespValue> done);

    /** Executes ACL DELUSER. The result is the number of deleted users, or an error. */
    void delete(List<String> names, Consumer<RespValue> done);

    /** Returns whether the configuration of this process names an ACL file. */
    default boolean hasFile() {
        return false;
    }

    /** Executes ACL LOAD, if there is a file. The result is OK as soon as this process uses the users of the file, or an error. */
    default void load(Consumer<RespValue> done) {
        throw new IllegalStateException("there is no ACL file");
    }
}
