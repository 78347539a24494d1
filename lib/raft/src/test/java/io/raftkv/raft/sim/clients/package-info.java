/** The simulated clients, and the key-value store that they use. */
package io.raftkv.raft.sim.clients;
