/**
 * Measures a server and its shards for the planner of the coordinator. Requests pay nothing for it: it reads counters that exist anyway, and
 * samples keys in short slices.
 */
@NullMarked
package io.raftkv.kvserver.survey;

import org.jspecify.annotations.NullMarked;
