package io.raftkv.transfer;

import java.io.IOException;

/** Runs between the parts of long work. It may do other work meanwhile, or end the long work by an exception. */
@FunctionalInterface
public interface Checkpoint {
    void pass() throws IOException;
}
