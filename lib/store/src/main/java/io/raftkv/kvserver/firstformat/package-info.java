/** Converts what a KV server of release 2e5ee30 has stored (ADR 25). Executes its writes. */
@NullMarked
package io.raftkv.kvserver.firstformat;

import org.jspecify.annotations.NullMarked;
