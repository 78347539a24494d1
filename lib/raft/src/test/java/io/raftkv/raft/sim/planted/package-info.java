/** Bugs that are put into the code to show that the simulator finds them. */
package io.raftkv.raft.sim.planted;
