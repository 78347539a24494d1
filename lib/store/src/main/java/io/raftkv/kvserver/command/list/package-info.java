/** The commands on lists. */
@NullMarked
package io.raftkv.kvserver.command.list;

import org.jspecify.annotations.NullMarked;
