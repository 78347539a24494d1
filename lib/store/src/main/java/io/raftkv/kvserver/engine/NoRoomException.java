package io.raftkv.kvserver.engine;

/** The data of a replica do not fit the heap of this server. That is no result of a command: the replica stops, and its state is dropped. */
public final class NoRoomException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private final long neededBytes;
    private final long availableBytes;

    /**
     * @param neededBytes the heap of the replica until now. The whole replica may need more
     * @param availableBytes the heap that the other users of memory leave for it
     */
    public NoRoomException(long neededBytes, long availableBytes) {
        super("the replica needs at least " + ((neededBytes + (1 << 20) - 1) >> 20) + " MiB of the heap, and "
                + (Math.max(0, availableBytes) >> 20) + " MiB are free; raise -Xmx");
        this.neededBytes = neededBytes;
        this.availableBytes = Math.max(0, availableBytes);
    }

    public long neededBytes() {
        return neededBytes;
    }

    public long availableBytes() {
        return availableBytes;
    }
}
