package io.raftkv.raft.sim.careless;

/** Throws as Kotlin and Lombok do: anything, from any method. */
public final class Unchecked {
    private Unchecked() {}

    /** Never returns. The result lets callers write {@code throw raise(..)}. */
    @SuppressWarnings("unchecked")
    public static <T extends Throwable> RuntimeException raise(Throwable thrown) throws T {
        throw (T) thrown;
    }
}
