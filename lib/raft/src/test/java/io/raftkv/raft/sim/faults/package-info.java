/** The faults of a run: crashes, network faults, slow, failing and damaged disks, and rare situations. */
package io.raftkv.raft.sim.faults;
