package io.raftkv.kvserver.service;

import io.raftkv.kvserver.cluster.SharedSettings;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** The settings of a cluster without a coordinator. */
public final class LocalSettings implements SharedSettings {
    final Map<String, String> stored = new ConcurrentHashMap<>();

    @Override
    public void follow(Consumer<Map<String, String>> listener) {}

    @Override
    public CompletableFuture<?> store(Map<String, String> values) {
        stored.putAll(values);
        return refresh();
    }

    @Override
    public CompletableFuture<?> refresh() {
        return CompletableFuture.completedFuture(null);
    }
}
