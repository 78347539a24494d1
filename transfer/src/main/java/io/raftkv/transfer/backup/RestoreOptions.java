package io.raftkv.transfer.backup;

/**
 * What the user has asked of a restore.
 *
 * @param hasOnlyKeys whether users, settings and services are left out
 * @param hasUsers whether the users are restored also into a cluster that is not new
 */
public record RestoreOptions(
        KeySelection selection, boolean replaces, boolean compares, boolean hasOnlyKeys, boolean hasUsers) {
    /** Returns whether settings and services are restored. */
    boolean hasSettings() {
        return !hasOnlyKeys && selection.isWhole();
    }

    /** Returns whether anything is restored that the coordinator stores. */
    public boolean needsCoordinator() {
        return hasUsers || hasSettings();
    }
}
