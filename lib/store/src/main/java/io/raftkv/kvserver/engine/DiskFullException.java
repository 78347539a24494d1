package io.raftkv.kvserver.engine;

import java.io.IOException;

/** The disk has no room for pages. Nothing is lost: the same pages can be written again when there is room. */
public final class DiskFullException extends IOException {
    private static final long serialVersionUID = 1L;

    public DiskFullException(String message) {
        super(message);
    }
}
