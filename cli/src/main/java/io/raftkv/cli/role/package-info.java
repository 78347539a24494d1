/** {@code raftkv elect} and {@code raftkv lock}: run a program only while this process holds a role in the coordinator. */
@NullMarked
package io.raftkv.cli.role;

import org.jspecify.annotations.NullMarked;
