/** The commands on hashes. */
@NullMarked
package io.raftkv.kvserver.command.hash;

import org.jspecify.annotations.NullMarked;
