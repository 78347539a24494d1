/** The commands on sets. */
@NullMarked
package io.raftkv.kvserver.command.set;

import org.jspecify.annotations.NullMarked;
