package io.raftkv.rdb;

import java.io.IOException;

/** An RDB file that is damaged, incomplete, or too new. The message says where. */
public final class RdbException extends IOException {
    private static final long serialVersionUID = 1L;

    RdbException(String message) {
        super(message);
    }
}
