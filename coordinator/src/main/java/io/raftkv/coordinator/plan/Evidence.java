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
 * @param claimed by the address of a dead server, the zone of the server with an empty data folder that reports there
 */
public record Evidence(
        Set<Integer> ledShards, Set<Long> replying, Map<String, Long> deadMs, Map<String, String> claimed) {}
