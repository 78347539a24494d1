/** Event loops, sockets, host names and permissions of files: what all servers and clients need from the operating system. */
@NullMarked
package io.raftkv.net;

import org.jspecify.annotations.NullMarked;
