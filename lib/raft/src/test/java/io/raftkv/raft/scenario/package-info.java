/** Executes text files of commands on Raft cores and compares the output; see {@link ScenarioTest}. */
package io.raftkv.raft.scenario;
