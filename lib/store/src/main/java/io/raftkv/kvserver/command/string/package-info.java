/** The commands on strings, bitmaps and HyperLogLogs. */
@NullMarked
package io.raftkv.kvserver.command.string;

import org.jspecify.annotations.NullMarked;
