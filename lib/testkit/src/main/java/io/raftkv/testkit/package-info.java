/** What the tests of several modules share: free ports, generated pages, and how long they wait for conditions. */
@NullMarked
package io.raftkv.testkit;

import org.jspecify.annotations.NullMarked;
