/**
 * The memory and the disk of one server, which all its shards and connections share.
 */
@NullMarked
package io.raftkv.kvserver.resources;

import org.jspecify.annotations.NullMarked;
