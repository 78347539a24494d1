/** The simulated servers, their groups, and the changes of members during a run. */
package io.raftkv.raft.sim.cluster;
