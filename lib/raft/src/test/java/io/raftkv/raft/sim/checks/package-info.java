/** The properties that must hold in every run. A violated property ends the run. */
package io.raftkv.raft.sim.checks;
