/**
 * Simulates whole clusters on virtual time: the real driver, core, codec, log and snapshot code runs on simulated threads, clocks,
 * networks and disks, under faults and load. {@link io.raftkv.raft.sim.Simulator} runs the seeds of a test, and
 * {@link io.raftkv.raft.sim.Simulation} is one run. To simulate a state machine of your own, write a
 * {@link io.raftkv.raft.sim.Workload}, as the package {@code example} does.
 *
 * <ul>
 *   <li>{@code world}: virtual time, random numbers, threads, network and disks
 *   <li>{@code cluster}: servers, their groups, and changes of members
 *   <li>{@code clients}: clients, and the key-value store that they use
 *   <li>{@code faults}: crashes, network faults, damaged disks and rare situations
 *   <li>{@code checks}: the properties that must hold
 *   <li>{@code careless}: a program that throws, interrupts and closes inside its callbacks
 *   <li>{@code planted}: bugs that the simulator must find
 * </ul>
 *
 * <p>{@code ./mvnw -pl lib/raft -am test -Dtest=SimulationTest -Dsim.seeds=1000} executes many runs. {@code -Dsim.seed=7} executes one
 * run and prints its events.
 */
package io.raftkv.raft.sim;
