/**
 * The state of the cluster as operators see it. {@code raftkv ctl} and the dashboard use the same words.
 */
@NullMarked
package io.raftkv.overview;

import org.jspecify.annotations.NullMarked;
