package io.raftkv.kvserver.engine;

/** A page on disk is missing or damaged, while the disk works. So only the replica with this page has to stop. */
public final class DamagedPageException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public DamagedPageException(String message) {
        super(message);
    }
}
