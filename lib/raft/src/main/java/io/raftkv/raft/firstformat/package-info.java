/**
 * Converts data folders of the first format, which release 2e5ee30 wrote (ADR 25). Only this package reads that format. It is no part of
 * the public API.
 */
@NullMarked
package io.raftkv.raft.firstformat;

import org.jspecify.annotations.NullMarked;
