/** TLS 1.3 with certificates from PEM files: for clients, and between the members of a cluster. */
@NullMarked
package io.raftkv.net.tls;

import org.jspecify.annotations.NullMarked;
