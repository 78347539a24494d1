/**
 * The dashboard, which each coordinator node serves at its port for operators. The browser shows what {@link
 * io.raftkv.overview.dashboard.ClusterDocument} contains, and receives it again every second.
 */
@NullMarked
package io.raftkv.overview.dashboard;

import org.jspecify.annotations.NullMarked;
