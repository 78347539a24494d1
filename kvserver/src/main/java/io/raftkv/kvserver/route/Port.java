package io.raftkv.kvserver.route;

/** The port at which a client has connected. */
public enum Port {
    CLUSTER("cluster"),
    PLAIN("standalone"),
    SENTINEL("sentinel");

    private final String mode;

    Port(String mode) {
        this.mode = mode;
    }

    /** Returns what a Redis that serves such clients reports as its mode. */
    public String mode() {
        return mode;
    }
}
