/** The simulated world: virtual time, random numbers, threads, network and disks. */
package io.raftkv.raft.sim.world;
