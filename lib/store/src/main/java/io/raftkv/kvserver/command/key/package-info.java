/** The commands on keys of any type and on databases, and those without keys that a transaction may contain. */
@NullMarked
package io.raftkv.kvserver.command.key;

import org.jspecify.annotations.NullMarked;
