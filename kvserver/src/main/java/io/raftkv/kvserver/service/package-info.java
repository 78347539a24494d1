/**
 * Receives the commands of both ports. {@link io.raftkv.kvserver.service.KvHandler} passes them to the tables that {@code CommandTables} builds.
 *
 * <p>Threads: handlers run on the loop of the connection and never block.
 */
@NullMarked
package io.raftkv.kvserver.service;

import org.jspecify.annotations.NullMarked;
