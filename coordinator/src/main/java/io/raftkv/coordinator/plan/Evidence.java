package io.raftkv.coordinator.plan;

import java.util.Map;
import java.util.Set;

/**
 * What the leader of the coordinator has concluded from the reports of the KV servers.
 *
 * <p>Threads: immutable.
 *
 * @param ledShards the shards with a recent report of their leader
 * @param replying the ids of the servers that reply to one of these leaders
 * @param deadMs by address, for how long a server has been dead without a break
 * @param claimed the addresses of dead servers at which a server with an empty data folder has reported
 */
public record Evidence(Set<Integer> ledShards, Set<Long> replying, Map<String, Long> deadMs, Set<String> claimed) {}
