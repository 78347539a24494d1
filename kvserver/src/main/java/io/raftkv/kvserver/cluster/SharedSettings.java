package io.raftkv.kvserver.cluster;

import io.raftkv.node.NodeConfiguration;
import io.raftkv.protocol.SettingEdit;
import io.raftkv.protocol.SettingValues;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Stores the settings that belong to the whole cluster.
 *
 * <p>Threads: any. No method blocks.
 */
public interface SharedSettings {
    /** Sets the receiver of values by name: first of all that are stored, then of each change. */
    void follow(Consumer<Map<String, String>> listener);

    /**
     * Stores new values. The listener has them when the result completes. It fails if the cluster cannot store them now. If only
     * the coordinator is missing, they are stored later.
     */
    CompletableFuture<?> store(Map<String, String> values);

    /** Reads the values again, because another server has changed them. */
    CompletableFuture<?> refresh();

    /** Returns the configuration of the node around this server, or null. */
    default @Nullable NodeConfiguration node() {
        return null;
    }

    /** Sets what proposes values for the settings that the cluster has not stored. It is asked every few seconds, and must not block. */
    default void completeBy(Function<SettingValues, CompletableFuture<List<SettingEdit>>> proposer) {}
}
