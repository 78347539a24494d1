/**
 * The HTTP port for operators. Each program adds its pages to an {@link io.raftkv.admin.AdminServer}.
 *
 * <p>The port has a thread of its own. So its clients cannot slow down the clients of the database, and it replies while the other
 * threads are stuck.
 */
@NullMarked
package io.raftkv.admin;

import org.jspecify.annotations.NullMarked;
