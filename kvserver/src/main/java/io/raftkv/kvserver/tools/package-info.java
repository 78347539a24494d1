/**
 * The commands by which operators, tools and client libraries observe and configure a server. Both ports share their state.
 *
 * <p>Threads: handlers run on the loop of the connection and never block.
 */
@NullMarked
package io.raftkv.kvserver.tools;

import org.jspecify.annotations.NullMarked;
