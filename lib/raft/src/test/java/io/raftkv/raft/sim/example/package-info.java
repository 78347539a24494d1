/**
 * Shows how to simulate your own state machine, with a {@link io.raftkv.raft.sim.Workload} and a test. It uses only the
 * public API of the simulator.
 */
package io.raftkv.raft.sim.example;
