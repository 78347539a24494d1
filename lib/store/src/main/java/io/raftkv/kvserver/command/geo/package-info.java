/** The commands on places, which are members of sorted sets. */
@NullMarked
package io.raftkv.kvserver.command.geo;

import org.jspecify.annotations.NullMarked;
