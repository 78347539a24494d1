package io.raftkv.overview;

/** How urgently an operator has to act. Lists show the most urgent items first. */
public enum Severity {
    /** All is well, or will be by itself. */
    OK,
    /** Clients notice nothing, but another failure can change that. */
    WARNING,
    /** Clients are affected, or a replica has failed. */
    TROUBLE
}
