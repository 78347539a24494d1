/** Keeps a connection to a server. Public only for the clients and servers of RaftKV; a later release may change it. */
@NullMarked
package io.raftkv.resp.link;

import org.jspecify.annotations.NullMarked;
