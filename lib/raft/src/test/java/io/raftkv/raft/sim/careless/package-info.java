/** A program that embeds the library without care, and the checks that the library survives it. */
package io.raftkv.raft.sim.careless;
