/** The commands for a service of the Raft library. */
@NullMarked
package io.raftkv.cli.service;

import org.jspecify.annotations.NullMarked;
