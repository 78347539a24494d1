/** Converts what a coordinator of release 2e5ee30 has stored (ADR 25). */
@NullMarked
package io.raftkv.coordinator.firstformat;

import org.jspecify.annotations.NullMarked;
