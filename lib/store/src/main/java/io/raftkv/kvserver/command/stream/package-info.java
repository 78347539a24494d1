/** The commands on streams and their groups. */
@NullMarked
package io.raftkv.kvserver.command.stream;

import org.jspecify.annotations.NullMarked;
